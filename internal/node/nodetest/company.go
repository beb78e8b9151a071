package nodetest

import (
	"context"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// Apply makes the company exactly these seats, of which handle and node count. The nodes
// register their mailboxes.
func Apply(ctx context.Context, f *seattest.Fleet, seats ...events.RosterSeat) error {
	return ApplyRoles(ctx, f, func(string) string { return "runner: {echo: {}}" }, seats...)
}

// ApplyRoles is Apply with each role's runner and further keys, in YAML's flow style.
func ApplyRoles(ctx context.Context, f *seattest.Fleet, keys func(handle string) string, seats ...events.RosterSeat) error {
	return ApplyWith(ctx, f, "", keys, seats...)
}

// ApplyWith is ApplyRoles with further top-level lines.
func ApplyWith(ctx context.Context, f *seattest.Fleet, top string, keys func(handle string) string, seats ...events.RosterSeat) error {
	var doc strings.Builder
	doc.WriteString(top)
	doc.WriteString("company: {name: Acme}\nroles:\n")
	for _, s := range seats {
		doc.WriteString("  - {handle: " + s.Handle + ", " + keys(s.Handle))
		if s.Node != "" {
			doc.WriteString(", placement: {node: " + s.Node + "}")
		}
		doc.WriteString("}\n")
	}
	_, next, err := roster.Pack("company.yaml", []byte(doc.String()))
	if err != nil {
		return err
	}
	_, err = f.Op.Apply(ctx, next)
	return err
}
