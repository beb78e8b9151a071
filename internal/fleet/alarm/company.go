package alarm

import (
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// Removed reports whether a company no longer has a dependency, so that no use can end its alarm.
func Removed(c company.Company, k Key) bool {
	role, hasSeat := c.Role(k.Seat)
	switch {
	case k.Seat != "" && !hasSeat:
		return true
	case k.Kind == health.Server:
		return !slices.ContainsFunc(role.Servers, func(s company.ToolServer) bool { return s.Name == k.Name })
	case k.Kind == health.Service:
		return !role.Runner.Traits().Remote
	case k.Kind == health.Mailbox:
		return role.EmailAccount == nil || role.EmailAccount.IMAP.Addr == ""
	case k.Kind == health.Repository:
		return role.Sandbox == nil || role.Sandbox.Repository == nil
	case k.Kind == health.Channel:
		return strings.HasPrefix(k.Name, events.CallbackPrefix) && c.CheckReplyTo(k.Name) != nil
	case k.Kind == health.Provider:
		return !slices.ContainsFunc(c.Roles, func(r company.Role) bool { return mayAsk(r, k.Name) })
	}

	return false
}

// mayAsk reports whether a role may use a model, which is named PROVIDER/MODEL, or MODEL if it is the node's.
func mayAsk(role company.Role, model string) bool {
	return slices.ContainsFunc(role.Runner.Models(), func(m company.ModelChoice) bool {
		name := strings.TrimPrefix(m.Provider.Name+"/"+m.Name, "/")
		return name == model || name == "" // then the node file names it
	})
}

// NeedsSecret reports whether a node should have a secret. runs reports whether a seat depends on this node, and
// listens says that the node takes requests from outside.
func NeedsSecret(c company.Company, name string, runs func(handle string) bool, listens bool) bool {
	for _, hook := range c.Hooks {
		if listens && hook.Secret == name {
			return true
		}
	}

	for _, callback := range c.Callbacks {
		if callback.Secret == name {
			return true
		}
	}

	return slices.ContainsFunc(c.Roles, func(r company.Role) bool {
		return listens && verifiesWith(r, name) || slices.Contains(holderSecrets(r), name) && runs(r.Handle)
	})
}

func verifiesWith(r company.Role, secret string) bool {
	return r.Web != nil && r.Web.Secret == secret || r.Slack != nil && r.Slack.SigningSecret == secret
}

func holderSecrets(r company.Role) []string {
	names := slices.AppendSeq(r.EmailAccount.Secrets(), maps.Values(r.Secrets))
	if r.Slack != nil {
		names = append(names, r.Slack.Token, r.Slack.AppToken)
	}
	if r.Sandbox != nil && r.Sandbox.Repository != nil {
		names = append(names, r.Sandbox.Repository.Token, r.Sandbox.Repository.AppKey)
	}
	if r.Runner.Exec.Proxied() {
		names = append(names, r.Runner.Exec.Provider.Key)
	}
	for _, m := range r.Runner.Models() {
		names = append(names, m.Provider.Key)
	}

	return names
}
