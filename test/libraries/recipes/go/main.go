// The clients of go-redis, like those of clients.mjs. The function connect is from the manual.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"
)

type event map[string]any

func report(name, kind string, details event) {
	details["name"], details["kind"], details["at"] = name, kind, time.Now().UnixMilli()
	line, _ := json.Marshal(details)
	// A map is written in the order of its keys, and the scenario finds events by their first key.
	fmt.Fprintf(os.Stderr, "{\"name\":%q,%s\n", name, line[1:])
}

// The arguments are the pause between two writes in milliseconds, and the nodes. With PROXY_URL,
// the clients have that URL and the default options instead.
func main() {
	pauseMillis, _ := strconv.Atoi(os.Args[1])
	nodes, password, ctx := os.Args[2:], os.Getenv("REDIS_PASSWORD"), context.Background()
	writer, open := "go-redis, Sentinel", func() *redis.Client { return connect(nodes, password) }
	if options, err := redis.ParseURL(os.Getenv("PROXY_URL")); err == nil {
		writer, open = "go-redis", func() *redis.Client { own := *options; return redis.NewClient(&own) }
	}
	subscriber := writer + ", subscriber"
	report(writer, "writer", event{})
	report(subscriber, "receiver", event{})
	fmt.Println("started")
	go func() {
		for message := range open().Subscribe(ctx, "news").Channel() {
			report(subscriber, "ok", event{"began": json.Number(message.Payload)})
		}
	}()
	client := open()
	for serial := 0; ; serial++ {
		go func() {
			began := time.Now().UnixMilli()
			if err := client.RPush(ctx, writer, serial).Err(); err != nil {
				report(writer, "failed", event{"began": began, "error": err.Error()})
			} else {
				report(writer, "ok", event{"began": began, "serial": serial})
			}
		}()
		time.Sleep(time.Duration(pauseMillis) * time.Millisecond)
	}
}
