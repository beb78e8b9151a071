package sandbox_test

import (
	"math/rand/v2"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

func TestPlace(t *testing.T) {
	unable := []sandbox.Candidate{
		{Node: "full", Total: 2}, {Node: "busy", Total: 1}, {Node: "silent", Silent: true}, {Node: "none"},
		{Node: "closed", Closed: "cordoned", Total: 9, Free: 9},
	}
	all := append([]sandbox.Candidate{
		{Node: "half", Total: 8, Free: 4}, {Node: "a-small", Total: 1, Free: 1}, {Node: "idle", Total: 2, Free: 2}, {Node: "idle2", Total: 2, Free: 2},
	}, unable...)
	random := rand.New(rand.NewPCG(1, 2))

	for _, c := range []struct {
		nodes      []sandbox.Candidate
		home, want string
	}{
		{all, "", "idle"},
		{all, "half", "half"},
		{all, "gone", "idle"},
		{all, "closed", "idle"},
		{all, "none", "idle"},
		{all, "full", "full, which has its files: all slots are in use"},
		{all, "silent", "silent, which has its files: no answer"},
		{unable, "", "busy, full: all slots are in use; closed: cordoned; silent: no answer; none: seat.sandboxes is 0"},
	} {
		for range 20 {
			random.Shuffle(len(c.nodes), func(i, j int) { c.nodes[i], c.nodes[j] = c.nodes[j], c.nodes[i] })
			chosen, got := sandbox.Place(c.nodes, c.home)
			if chosen >= 0 {
				got = c.nodes[chosen].Node
			}
			if got != c.want {
				t.Fatalf("with the home %q: got %q, want %q", c.home, got, c.want)
			}
		}
	}
}
