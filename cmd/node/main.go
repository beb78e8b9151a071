// Command node is cmd/tenure under its released import path.
package main

import "github.com/seat-tenure/tenure/cmd/node/cli"

// version is stamped by the build: -ldflags "-X main.version=...".
var version string

func main() { cli.Main(version) }
