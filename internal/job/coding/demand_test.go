package coding_test

import (
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

func TestDemandIsWhatANewNodeCouldLaunch(t *testing.T) {
	anywhere := &events.SandboxPlacement{}
	full := []sandbox.Candidate{{Node: "a", Total: 1}}
	for name, c := range map[string]struct {
		where  *events.SandboxPlacement
		nodes  []sandbox.Candidate
		before events.JobLaunch
		halted error
		want   bool
	}{
		"all slots in use":     {where: anywhere, nodes: full, want: true},
		"no node":              {where: anywhere, want: true},
		"a free slot":          {where: anywhere, nodes: []sandbox.Candidate{{Node: "a", Total: 1, Free: 1}}},
		"halted":               {where: anywhere, halted: errors.New("capped")},
		"not placed":           {},
		"pinned":               {where: &events.SandboxPlacement{Node: "a"}, nodes: full},
		"files on a full node": {where: anywhere, nodes: full, before: events.JobLaunch{ID: "s", Node: "a"}},
		"files on a lost node": {where: anywhere, nodes: full, before: events.JobLaunch{ID: "s", Node: "b"}, want: true},
	} {
		spec := &events.SandboxSpec{Placement: c.where}
		queue := []*job.Record{{Key: "k", Queued: true, Spec: spec, Sandbox: c.before}}
		if got := coding.DemandOf(queue, spec, c.nodes, c.halted)["k"]; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestDemandCountsAStrangerOnce(t *testing.T) {
	hers := events.Baggage{Party: allowance.Party{Kind: allowance.Address, Seat: "dev", ID: "x"}.String()}
	queue := []*job.Record{{Key: "a", Baggage: hers}, {Key: "b", Baggage: hers}, {Key: "c"}, {Key: "d"}}
	spec := &events.SandboxSpec{Placement: &events.SandboxPlacement{}, Model: &events.ModelProviderSpec{}}

	if got := coding.DemandOf(queue, spec, nil, nil); len(got) != 3 || got["b"] {
		t.Errorf("got %v", got)
	}
}
