package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// The requests in this file only improve messages, so their errors are ignored.

// warnOfUnknownSeats warns of filters that may never match. They are allowed,
// since the seat may have been removed, or be about to be added.
func warnOfUnknownSeats(ctx context.Context, cl *client.Client, handles ...string) {
	if cmp.Or(handles...) == "" {
		return
	}
	got, _ := ask[struct{ Company struct{ Document string } }](ctx, cl, `query Hint { company { document } }`, nil)
	c, err := company.ParseApplied("", []byte(got.Company.Document))
	for _, handle := range handles {
		if _, found := c.Role(handle); !found && err == nil {
			cl.Warn(fmt.Sprintf("the company has no seat %q%s", handle, display.DidYouMean(c.Nearest(handle, 3), roster.ListsSeats)))
		}
	}
}

const usedIDQuery = `query Hint($handle: ID!, $id: ID!) {
  completion(handle: $handle, eventId: $id) { outcome }
  waitingMail(handle: $handle, first: 50) { edges { node { id } } }
}`

// whyNoTurn says why mail that is about to be sent may not get a turn; "" if no reason is known.
func whyNoTurn(ctx context.Context, cl *client.Client, handle string, f sendFlags) string {
	if !events.Ledgered(f.mailType) {
		return fmt.Sprintf("mail of type %q runs no turn and is parked; use --type %s, and put your own type into --data", f.mailType, events.ExternalNotification)
	}
	if f.id == "" {
		return ""
	}
	type edge struct{ Node struct{ ID string } }
	type used struct {
		Completion  *struct{}
		WaitingMail struct{ Edges []edge }
	}
	variables := map[string]any{"handle": handle, "id": f.id}
	got, _, err := askPart[used](ctx, cl, usedIDQuery, variables)
	if forbidden(err) { // a send token sees no inbox
		query, _, _ := strings.Cut(usedIDQuery, "  waitingMail(")
		got, _, _ = askPart[used](ctx, cl, query+"}", variables)
	}
	if got.Completion == nil && !slices.ContainsFunc(got.WaitingMail.Edges, func(e edge) bool { return e.Node.ID == f.id }) {
		return ""
	}

	const advice = "that is right if you repeat a command, but give new work a new --id"
	if got.Completion == nil { // failed mail returns behind newer mail, so either can complete the id
		return fmt.Sprintf("%s has unfinished mail with the id %s: if that completes first, this mail is skipped; while it waits for a retry, this mail can run in its place; %s", handle, display.Text(f.id), advice)
	}

	return fmt.Sprintf("this mail is skipped: %s already got mail with the id %s, and the result is that of the earlier mail; %s", handle, display.Text(f.id), advice)
}
