package review

import (
	"context"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// channelSecrets returns, by the path of their settings, the names of the secrets that a seat's own check leaves out.
// A seat starts without them, and a node other than its holder may be the one that needs them.
func channelSecrets(c company.Company) map[string]string {
	names := map[string]string{}
	for name, hook := range c.Hooks {
		names["hooks."+name+".secret"] = hook.Secret
	}
	for name, callback := range c.Callbacks {
		names["callbacks."+name+".secret"] = callback.Secret
	}

	for _, role := range c.Roles {
		if role.Web != nil && role.Web.Secret != "" {
			names["roles["+role.Handle+"].web.secret"] = role.Web.Secret
		}
		if role.Slack != nil && role.Slack.SigningSecret != "" {
			names["roles["+role.Handle+"].slack.signing_secret"] = role.Slack.SigningSecret
		}
	}

	return names
}

// newSecrets returns the channelSecrets that a file adds or changes. One that is already missing blocks no other change.
func newSecrets(before, after company.Company) map[string]string {
	inForce := channelSecrets(before)
	names := channelSecrets(after)
	maps.DeleteFunc(names, func(path, name string) bool { return inForce[path] == name })

	return names
}

// checkSecrets reads as many of the secrets as it has time for.
func (l Local) checkSecrets(ctx context.Context, names []string) map[string]Checked {
	checked := map[string]Checked{}
	for _, name := range names {
		var found Checked
		if _, err := l.Secret(ctx, name); err != nil {
			found.Lacks = events.Shorten(err.Error(), maxMessage)
		}

		if ctx.Err() != nil { // a slow vault does not show that a secret is missing
			break
		}
		checked[name] = found
	}

	return checked
}

// addSecrets reports each secret that no node can read. answers has those of all live nodes.
func (r *Report) addSecrets(secrets map[string]string, answers map[string]Answer) {
	nodes := slices.Sorted(maps.Keys(answers))
	for _, path := range slices.Sorted(maps.Keys(secrets)) {
		found := tally(nodes, answers, func(a Answer) map[string]Checked { return a.Secrets }, secrets[path])

		switch {
		case found.able:
		case len(nodes) == 0:
			r.Unchecked = append(r.Unchecked, company.Problem{Path: path, Message: "whether a node has this secret: no node is live"})
		case found.unsure:
			r.Unchecked = append(r.Unchecked, company.Problem{Path: path, Message: "whether a node has this secret: " + found.why})
		default:
			r.Stops = append(r.Stops, company.Problem{Path: path, Message: "no node can read this secret; " + found.why})
		}
	}
}
