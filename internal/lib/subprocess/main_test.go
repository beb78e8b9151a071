package subprocess_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	if node, proof, is := subprocess.AsWitness(); is {
		fmt.Fprintln(node, "up")
		fmt.Fprintln(node, <-proof)
		return
	}
	m.Run()
}
