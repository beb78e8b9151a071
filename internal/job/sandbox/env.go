package sandbox

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/secret"
)

// Secrets returns the value of one of the node's secrets.
type Secrets func(ctx context.Context, name string) (string, error)

// environment holds a spec's variables with the values of their secrets.
type environment struct {
	command, provider map[string]string
	secrets           []string
	model             *modelproxy.Config // nil without a model provider
	checkout          *checkoutPlan      // nil without a repository
}

func (get Secrets) expand(ctx context.Context, spec events.SandboxSpec) (env environment, err error) {
	lookup := func(name string) (string, error) {
		value, err := get(ctx, name)
		env.secrets = append(env.secrets, value)
		return value, err
	}
	expand := func(vars map[string]string) map[string]string {
		full := map[string]string{}
		for name, text := range vars {
			if err == nil {
				full[name], err = company.ExpandSecrets(text, spec.Secrets, lookup)
			}
		}
		return full
	}
	env.command = expand(spec.Env)
	env.provider = expand(spec.ProviderEnv)
	if err == nil {
		env.model, err = get.model(ctx, spec.Model, env.command)
	}
	if err == nil {
		env.checkout, err = get.checkout(ctx, spec.Repository, env.command)
	}

	return env, err
}

// variableWith returns the name of a variable that contains one of the secrets, or "".
func variableWith(vars map[string]string, secrets ...string) string {
	hide := secret.Hide(secrets...)
	for name, value := range vars {
		if hide(value) != value {
			return name
		}
	}

	return ""
}

// describe adds the variables that tell the command about its launch.
func (e environment) describe(ref Ref, in Input) {
	e.command["JOB_ID"], e.command["JOB_SEAT"], e.command["JOB_LAUNCH"] = ref.Job, ref.Seat, strconv.Itoa(ref.Launch)
	if in.Answer != "" { // a retry may have none
		e.command["JOB_ANSWER"] = strings.ReplaceAll(in.Answer, "\x00", "") // no variable can hold that byte
	}
	if in.Reseeded {
		e.command["JOB_RESEEDED"] = "1"
	}
}

func assignments(vars map[string]string) []string {
	list := make([]string, 0, len(vars))
	for name, value := range vars {
		list = append(list, name+"="+value)
	}
	return list
}

// inheritedEnv returns the node's environment without its settings, which may hold secrets, and without the
// variables of any job that the node itself runs in.
func inheritedEnv() []string {
	return slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "TENURE_") || strings.HasPrefix(v, "JOB_ANSWER=") || strings.HasPrefix(v, "JOB_RESEEDED=")
	})
}
