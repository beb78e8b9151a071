package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/secret"
)

// withModel adds a program's provider to what read returns, and keeps the provider's secrets out of the program's variables.
func (r runners) withModel(read func(context.Context) (program.Env, error), spec company.ExecSpec) func(context.Context) (program.Env, error) {
	return func(ctx context.Context) (program.Env, error) {
		if r.n.Gateway == nil {
			return program.Env{}, errors.New("this node has no gateway, through which the program could ask its model")
		}

		env, err := read(ctx)
		if err != nil {
			return env, err
		}
		access, err := r.providers.Access(ctx, spec.Provider)
		if err != nil {
			return env, err
		}

		hide := secret.Hide(access.Secrets...)
		for _, entry := range env.Vars {
			if name, value, _ := strings.Cut(entry, "="); hide(value) != value {
				return env, fmt.Errorf("%s would give the program a secret of the provider %s; remove it from env", name, spec.Provider.Name)
			}
		}

		var emptied []string // a program that is not isolated gets the node's variables
		for _, entry := range os.Environ() {
			if name, value, _ := strings.Cut(entry, "="); slices.Contains(access.Secrets, strings.TrimSpace(value)) {
				emptied = append(emptied, name+"=")
			}
		}

		env.Vars = append(emptied, env.Vars...)
		env.Model = &modelproxy.Config{API: spec.Provider.API, URL: access.URL, Header: access.Header, Secrets: access.Secrets, Models: spec.Models}

		return env, nil
	}
}
