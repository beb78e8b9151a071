package cli

import (
	"context"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

const mailWaitQuery = `query($handle: ID!, $id: ID!, $follow: Boolean) {
  mailWait(handle: $handle, eventId: $id, follow: $follow) { for until text detail }
}`

// askWait returns what a mail waits for. It returns nil if it waits for nothing, and if the node cannot say, as a replay cannot.
func askWait(ctx context.Context, cl *client.Client, handle, id string, follow bool) *outcome.Wait {
	got, _, _ := askPart[struct{ MailWait *outcome.Wait }](ctx, cl, mailWaitQuery, map[string]any{"handle": handle, "id": id, "follow": follow})
	return got.MailWait
}

// waitLine words a wait in whole sentences.
func waitLine(w outcome.Wait) string {
	if w.Detail == nil {
		return display.Line(w.Text)
	}
	return display.Line(w.Text) + " (" + display.Line(*w.Detail) + ")"
}
