// Command node runs a node, and inspects and operates a fleet. All of it is in package cli, below this one.
//
// Command tenure in cmd/tenure is the same program, and is the one to install: go install names a program after its
// folder, and a program called node would hide Node.js.
package main

import "github.com/seat-tenure/tenure/cmd/node/cli"

// version is stamped by the build: -ldflags "-X main.version=...".
var version string

func main() { cli.Main(version) }
