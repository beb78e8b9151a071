// Command tenure runs a node, and inspects and operates a fleet. It is cmd/node under the name that users type.
package main

import "github.com/seat-tenure/tenure/cmd/node/cli"

// version is stamped by the build: -ldflags "-X main.version=...".
var version string

func main() { cli.Main(version) }
