package coding

import (
	"slices"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// WaitingForNodes counts the queued jobs that a new node could launch, as of the placer's last round.
func (l *Launcher) WaitingForNodes() (n int) {
	keys := l.demand.Load()
	if keys == nil {
		return 0
	}

	for _, j := range l.seat.Jobs() {
		if j.Queued && (*keys)[j.Key] {
			n++
		}
	}

	return n
}

// demandOf returns the keys of the jobs that have no room on these nodes, but would on one more. halted is why the seat
// launches nothing at all, such as a pause or a cap.
func demandOf(queue []*job.Record, spec *events.SandboxSpec, nodes []sandbox.Candidate, halted error) map[string]bool {
	fitsNewNode := spec != nil && spec.Placement != nil && spec.Placement.Node == ""
	if halted != nil || !fitsNewNode {
		return nil
	}

	more := append(slices.Clip(nodes), sandbox.Candidate{Node: "(new)", Total: 1, Free: 1})
	keys := map[string]bool{}
	strangers := map[string]bool{}
	for _, j := range queue {
		party := allowance.Parse(j.Baggage.Party)
		if spec.Model != nil && strangers[party.Who()] { // an allowance lets her run one at a time
			continue
		}
		strangers[party.Who()] = party.Anonymous()

		now, _ := sandbox.Place(nodes, homeOf(*j, spec))
		then, _ := sandbox.Place(more, homeOf(*j, spec))
		if now < 0 && then >= 0 {
			keys[j.Key] = true
		}
	}

	return keys
}
