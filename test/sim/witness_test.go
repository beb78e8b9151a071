package sim_test

import (
	"cmp"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

// secret is that of the process's witness.
func (p *process) secret() string { return "the secret of " + string(p.Self) }

// reveal lets the witnesses of a node's ended processes speak, or passes on what anybody could say of its newest one.
func (w *world) reveal(s sim.Step) {
	var words []string
	for _, p := range w.all {
		switch {
		case p.ID != s.Node:
		case s.How == "guess":
			words = []string{events.WitnessDigest(p.secret())}
		case !p.running():
			w.judge.Gone(p.Self)
			words = append(words, p.secret())
		}
	}

	for _, id := range slices.Sorted(maps.Keys(w.nodes)) {
		p := w.nodes[id]
		if n := p.Up(); n != nil && p.running() && cmp.Or(s.To, id) == id {
			w.acts.Go(func() {
				for _, word := range words {
					_ = n.Host().Ended(w.ctx, word) // if it fails, the leases lapse
				}
			})
		}
	}
}
