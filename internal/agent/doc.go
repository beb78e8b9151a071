// Package agent groups the packages below it, and has no code.
//
// This area owns the programs that work for a seat: kinds of runners, their sessions, their isolation and their MCP
// servers. Start reading at agent/runners. The runners themselves are in the package turn.
package agent
