package node

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// withSecrets returns texts of a role with the node's secrets in place of ${secret:NAME}, and what
// removes these secrets from what the role's programs write.
func (n *Node) withSecrets(ctx context.Context, role company.Role, texts map[string]string) (full map[string]string, hide func(text string) string, err error) {
	return expandSecrets(ctx, role, texts, n.secret)
}

func expandSecrets(ctx context.Context, role company.Role, texts map[string]string, read secretReader) (full map[string]string, hide func(text string) string, err error) {
	var values []string
	get := func(name string) (string, error) {
		value, err := read(ctx, name)
		values = append(values, value)
		return value, err
	}
	full = make(map[string]string, len(texts))
	for name, text := range texts {
		if full[name], err = company.ExpandSecrets(text, role.Secrets, get); err != nil {
			return nil, nil, err
		}
	}
	if len(values) > 0 {
		hide = secret.Hide(values...)
	}
	return full, hide, nil
}

// userOf returns who runs a role's programs, nil for this process's user.
func userOf(role company.Role) (*subprocess.User, error) {
	if role.User == "" {
		return nil, nil
	}
	return subprocess.FindUser(role.User)
}

// isolation returns what decides what programs see.
func (n *Node) isolation() isolation.Node {
	node := isolation.Node{Config: n.Config, SeatsDir: n.SeatsDir, Company: n.company}
	if n.Company != nil {
		node.CompanyFile = n.Company.Name
	}
	return node
}

// warnOfRisks logs how agents could get around their limits here. If warned, the user has been told already of what
// follows from the company alone.
func (n *Node) warnOfRisks(warned bool) {
	c, _ := n.roster.Current()
	var risks []company.Risk
	if !warned {
		risks = c.Risks()
	}
	if slices.Contains(n.Config.Node.Roles, events.RoleSeats) {
		risks = append(risks, isolation.Risks(n.Config, c)...)
	}
	for _, r := range risks {
		n.Log.Warn("isolation_incomplete", "seat", r.Handle, "key", r.Key, "why", r.Message, "do", r.Fix)
	}
}

// env reads what a role's program runs with.
func (n *Node) env(role company.Role) func(context.Context) (program.Env, error) {
	return func(ctx context.Context) (program.Env, error) {
		user, err := userOf(role)
		if err != nil {
			return program.Env{}, err
		}
		env, hide, err := n.withSecrets(ctx, role, role.Env)
		vars := make([]string, 0, len(env))
		for name, value := range env {
			vars = append(vars, name+"="+value)
		}
		return program.Env{Vars: vars, Hide: hide, User: user}, err
	}
}

// secret reads one of the node's secrets, and notes it for hider.
func (n *Node) secret(ctx context.Context, name string) (string, error) {
	value, err := n.Secrets.Get(ctx, name)
	n.seenSecrets.Add(value)
	if err != nil {
		n.unreadSecrets.Store(name, true)
	}
	return value, err
}

// hider returns what removes from a text all secrets that this node has read, or nil if it has read none.
func (n *Node) hider() func(string) string { return n.knownSecrets().Hider() }

// secretValues lists those secrets.
func (n *Node) secretValues() []string { return n.knownSecrets().Values() }

func (n *Node) knownSecrets() *secret.Seen {
	if n.Chat != nil && n.Chat.Key != nil {
		n.seenSecrets.Add(n.Chat.Key())
	}
	return &n.seenSecrets
}
