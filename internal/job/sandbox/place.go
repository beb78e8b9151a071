package sandbox

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// A Candidate is a live node that matches a sandbox's placement.
type Candidate struct {
	Node string
	// Closed says why it takes no such sandbox, whatever its slots; "" if it does.
	Closed string
	// Silent says that it has not answered, so that its slots are unknown.
	Silent bool

	Total, Free int // slots
}

// reason returns why the node cannot take a sandbox now, or "".
func (c Candidate) reason() string {
	switch {
	case c.Closed != "":
		return c.Closed
	case c.Silent:
		return "no answer"
	case c.Total == 0:
		return "seat.sandboxes is 0"
	case c.Free <= 0:
		return "all slots are in use"
	}

	return ""
}

// Place returns the index of the node that is to host a launch, or -1 and the nodes' reasons. It takes the node with the largest
// share of free slots. home is the node that has the files of the launch before, or "". The launch waits for that node unless
// it is gone or closed.
func Place(nodes []Candidate, home string) (chosen int, why string) {
	at := slices.IndexFunc(nodes, func(c Candidate) bool { return c.Node == home && c.Closed == "" && (c.Silent || c.Total > 0) })
	switch {
	case len(nodes) == 0:
		return -1, "no live node that runs seats matches sandbox.placement"
	case at >= 0 && nodes[at].reason() != "":
		return -1, home + ", which has its files: " + nodes[at].reason()
	case at >= 0:
		return at, ""
	}

	chosen = -1
	for i, c := range nodes {
		if c.reason() == "" && (chosen < 0 || emptier(c, nodes[chosen])) {
			chosen = i
		}
	}
	if chosen < 0 {
		return -1, reasons(nodes)
	}

	return chosen, ""
}

func emptier(a, b Candidate) bool {
	return cmp.Or(cmp.Compare(a.Free*b.Total, b.Free*a.Total), cmp.Compare(a.Free, b.Free), cmp.Compare(b.Node, a.Node)) > 0
}

// reasons does not depend on the order of the nodes, because each change of its text is a write to every queued job.
func reasons(nodes []Candidate) string {
	byReason := map[string][]string{}
	for _, c := range nodes {
		byReason[c.reason()] = append(byReason[c.reason()], c.Node)
	}

	var parts []string
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		slices.Sort(byReason[reason])
		parts = append(parts, strings.Join(byReason[reason], ", ")+": "+reason)
	}

	return strings.Join(parts, "; ")
}
