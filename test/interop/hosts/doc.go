// Package hosts changes the servers, addresses, certificates and secret of a fleet on separate hosts, while it gets
// mail. It has only tests, which are skipped unless they are given a program. `make interop ONLY=hosts` runs them.
package hosts
