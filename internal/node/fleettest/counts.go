package fleettest

import (
	"os"
	"testing"
)

// Full says that field cases run their full counts.
var Full = os.Getenv("TENURE_CASES") == "full"

// Times is n, or full for the full counts of a field case.
func Times(n, full int) int {
	if Full {
		return full
	}
	return n
}

// Depth is Times with a smaller count for -short, which `make test` passes.
func Depth(short, n, full int) int {
	if testing.Short() {
		n = short
	}
	return Times(n, full)
}
