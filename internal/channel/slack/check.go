package slack

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// Check finds tokens that are missing or that Slack refuses, seats that share a bot, and apps that cannot read a
// thread. It returns an error if it cannot tell.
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
			if err := errors.Join(b.checkThreads(ctx, role.Slack.Allow, report), w.checkAppToken(ctx, role.Slack.AppToken, report)); err != nil {
				return nil, fmt.Errorf("seat %s: %w", role.Handle, err)
			}
		}
	}
	return findings, ctx.Err()
}

// checkThreads reads the newest message of the first allowed channel as a thread.
func (b bot) checkThreads(ctx context.Context, allow []string, report func(problem, fix string)) error {
	i := slices.IndexFunc(allow, func(id string) bool { return strings.HasPrefix(id, "C") || strings.HasPrefix(id, "G") })
	if i < 0 {
		return nil
	}
	var page struct{ Messages []object }
	form := url.Values{"channel": {allow[i]}, "limit": {"1"}}
	err := b.call(ctx, "conversations.history", form, &page)
	if err == nil && len(page.Messages) > 0 {
		form.Set("ts", page.Messages[0].text("ts"))
		err = b.call(ctx, "conversations.replies", form, nil)
	}
	if !permanent(err) {
		return err
	}
	// Other refusals are about the channel or the message: the app may be invited later.
	if slices.Contains([]string{"missing_scope", "not_allowed_token_type", "no_permission", "access_denied"}, codeOf(err)) {
		report("the app cannot read threads in "+allow[i]+": "+codeOf(err),
			"give it the history scopes of `tenure slack manifest`, and install it again; until then turns lack their thread")
	}
	return nil
}

func (w *WebAPI) checkAppToken(ctx context.Context, name string, report func(problem, fix string)) error {
	if name == "" {
		return nil
	}
	fix := "create an app-level token with connections:write, and store it as the secret " + name
	if _, err := w.Secret(ctx, name); err != nil {
		report("the secret "+name+" cannot be read", fix)
		return nil
	}
	_, err := w.socketURL(ctx, name)
	if permanent(err) {
		report("Slack refuses the app-level token: "+codeOf(err), fix)
		return nil
	}
	return err
}
