// Writers of go-redis in Sentinel mode, with the default options. The arguments are the nodes.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/redis/go-redis/v9"
)

func main() {
	options := redis.FailoverOptions{MasterName: "raftcache", SentinelAddrs: os.Args[1:]}
	client, ctx := redis.NewFailoverClient(&options), context.Background()
	for writer := 0; writer < 8; writer++ {
		go func() {
			for serial := 0; ; serial++ {
				// Half of the writers send pipelines.
				pipeline := client.Pipeline()
				for part := 0; part <= writer%2*20; part++ {
					pipeline.RPush(ctx, "writes", fmt.Sprint(writer, "-", serial, "-", part))
				}
				if _, err := pipeline.Exec(ctx); err != nil {
					fmt.Println(err)
				}
			}
		}()
	}
	select {}
}
