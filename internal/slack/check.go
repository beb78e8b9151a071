package slack

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
)

// Check finds tokens that are missing or that Slack refuses, and seats that share a bot. It returns an error if it
// cannot tell.
func (w *WebAPI) Check(ctx context.Context, c company.Company) (findings []events.PassFinding, _ error) {
	seatOf := map[identity]string{}
	for _, role := range c.Roles {
		if role.Slack == nil {
			continue
		}
		report := func(problem, fix string) {
			findings = append(findings, events.PassFinding{Seat: role.Handle, Problem: problem, Fix: fix})
		}
		b, err := w.bot(ctx, role.Slack.Token)
		if err != nil {
			report("the secret "+role.Slack.Token+" cannot be read", "store the app's bot token under that name, on the nodes that run seats or duties")
			continue
		}
		switch self, err := b.authenticate(ctx); {
		case permanent(err):
			report("Slack refuses the token: "+codeOf(err), "install the app again, and store its bot token as the secret "+role.Slack.Token)
		case err != nil:
			return nil, fmt.Errorf("seat %s: %w", role.Handle, err)
		case seatOf[self] != "":
			report("it shares its bot with "+seatOf[self], "give it an app of its own: tenure slack manifest "+role.Handle)
		default:
			seatOf[self] = role.Handle
		}
	}
	return findings, ctx.Err()
}
