package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

const (
	sandboxHostFields = `hosts { node closed slots free jobs { id handle } }`
	sandboxFields     = `sandboxes { queued ` + sandboxHostFields + ` }`
	sandboxHostsQuery = `query { fleet { sandboxes { ` + sandboxHostFields + ` } } }`
)

// apiSandboxes is model.Sandboxes, but writes what is unknown as null.
type apiSandboxes struct {
	Queued *int          `json:"queued"`
	Hosts  []sandboxHost `json:"hosts"`
}

type sandboxHost struct {
	Node   string  `json:"node"`
	Closed *string `json:"closed"`
	// The rest is nil if the node does not answer.
	Slots *int              `json:"slots"`
	Free  *int              `json:"free"`
	Jobs  []model.HostedJob `json:"jobs"`
}

// sandboxRows sums up the slots on the card of the fleet.
func sandboxRows(s *apiSandboxes) [][]string {
	if s == nil {
		return nil
	}

	var running, free int
	var silent []string
	for _, h := range s.Hosts {
		if h.Free == nil {
			silent = append(silent, display.Text(h.Node))
			continue
		}
		running += len(h.Jobs)
		free += *h.Free
	}

	slots := fmt.Sprintf("%d running, %s free", running, display.Count(free, "slot"))
	switch len(silent) {
	case 0:
	case len(s.Hosts):
		slots = unknown
	default:
		slots += "; unknown on " + named(silent)
	}

	queued := known(s.Queued)
	if s.Queued != nil && *s.Queued > 0 {
		queued += "; `tenure job ls` says why"
	}

	return [][]string{{"sandboxes", slots}, {"queued jobs", queued}}
}

// sandboxHosts prints the slots of each node.
func (o output) sandboxHosts(s *apiSandboxes) error {
	if s == nil || len(s.Hosts) == 0 {
		return nil
	}

	var rows [][]string
	for _, h := range s.Hosts {
		free := known(h.Free)
		if h.Closed != nil {
			free += " (" + display.Text(*h.Closed) + ")"
		}
		rows = append(rows, []string{display.Text(h.Node), known(h.Slots), free, h.jobsBySeat()})
	}

	if _, err := fmt.Fprintln(o.w); err != nil {
		return err
	}

	return o.table([]string{"NODE", "SLOTS", "FREE", "SANDBOXES"}, rows)
}

func (h sandboxHost) jobsBySeat() string {
	switch {
	case h.Jobs == nil:
		return unknown
	case len(h.Jobs) == 0:
		return none
	}

	counts := map[string]int{}
	for _, j := range h.Jobs {
		counts[j.Handle]++
	}

	var seats []string
	for _, handle := range slices.Sorted(maps.Keys(counts)) {
		seats = append(seats, fmt.Sprintf("%d of %s", counts[handle], display.Text(handle)))
	}

	return named(seats)
}

// warnOfSandboxes names the placed sandboxes that a drain leaves running on a node.
func warnOfSandboxes(ctx context.Context, cl *client.Client, node string) {
	got, unseen, err := askPart[struct{ Fleet apiFleet }](ctx, cl, sandboxHostsQuery, nil)
	s := got.Fleet.Sandboxes
	if s == nil && err == nil && unseen == nil {
		return
	}

	jobs := s.jobsOn(node)
	if jobs == nil {
		cl.Warn("whether sandboxes still run on " + node + " is unknown; see `tenure job ls` before you stop its machine")
	}

	for _, j := range jobs {
		cl.Warn(fmt.Sprintf("the sandbox of %s (seat %s) still runs on %s; a drain does not wait for it", display.Text(j.ID), display.Text(j.Handle), node))
	}
}

// jobsOn returns nil if the jobs of that node are unknown.
func (s *apiSandboxes) jobsOn(node string) []model.HostedJob {
	if s == nil {
		return nil
	}

	for _, h := range s.Hosts {
		if h.Node == node {
			return h.Jobs
		}
	}

	return []model.HostedJob{} // it runs no seats
}

// withNodes adds the column NODE before the last one, if any of the jobs is placed or queued.
func withNodes(l listing[apiJob]) listing[apiJob] {
	return withColumn(l, "NODE", func(j apiJob) bool { return j.Placed || j.Queued }, apiJob.where)
}

// where returns the node of a job's sandbox, or why it has none yet.
func (j apiJob) where() string {
	if j.Queued && j.Why != nil {
		return brief(*j.Why)
	}

	return given(j.Node)
}
