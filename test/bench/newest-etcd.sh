#!/bin/sh
# Builds the newest etcd that docs/performance.md compares with, and prints its folder. Needs Go.
set -eu

cd "$(mktemp -d)"
cat > main.go <<'END'
package main
import ("os"; "go.etcd.io/etcd/server/v3/etcdmain")
func main() { etcdmain.Main(os.Args) }
END
go mod init etcd
go get go.etcd.io/etcd/server/v3/etcdmain@v3.7.5
go build
pwd
