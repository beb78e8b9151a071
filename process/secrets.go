package process

import (
	"context"
	"path/filepath"

	"github.com/seat-tenure/tenure/child"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/process/statedir"
	"github.com/seat-tenure/tenure/secret"
	"github.com/seat-tenure/tenure/turn"
)

// withSecrets returns texts of a role with the node's secrets in place of ${secret:NAME}, and what
// removes these secrets from what the role's programs write.
func (n *Node) withSecrets(ctx context.Context, role company.Role, texts map[string]string) (full map[string]string, hide func(text string) string, err error) {
	var values []string
	get := func(name string) (string, error) {
		value, err := n.Secrets.Get(ctx, name)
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
func userOf(role company.Role) (*child.User, error) {
	if role.User == "" {
		return nil, nil
	}
	return child.FindUser(role.User)
}

// hidden is what a confined program does not see: the files that have a secret of this node, and the data
// directory.
func (n *Node) hidden() []string {
	c := n.Config
	files := []string{
		c.File, c.DataDir, c.Secrets.Dir, c.API.Tokens, c.API.TLS.Key, c.Hooks.TLS.Key, c.Stream.TLS.Key, c.Stream.Credentials, c.Embeddings.KeyFile, c.Chat.KeyFile, c.Tracing.HeadersFile, c.Logging.File,
	}
	if tokens, err := statedir.Path(); err == nil {
		files = append(files, tokens)
	}
	hidden := []string{}
	for _, file := range files {
		if path, err := filepath.Abs(file); file != "" && err == nil {
			hidden = append(hidden, path)
		}
	}
	return hidden
}

// env reads what a role's program runs with.
func (n *Node) env(role company.Role) func(context.Context) (turn.Env, error) {
	return func(ctx context.Context) (turn.Env, error) {
		user, err := userOf(role)
		if err != nil {
			return turn.Env{}, err
		}
		env, hide, err := n.withSecrets(ctx, role, role.Env)
		vars := make([]string, 0, len(env))
		for name, value := range env {
			vars = append(vars, name+"="+value)
		}
		return turn.Env{Vars: vars, Hide: hide, User: user}, err
	}
}
