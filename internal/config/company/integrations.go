package company

import (
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// IntegrationSpec is a periodic pass that keeps an outside system in line with the company.
type IntegrationSpec struct {
	Kind    string
	Exec    []string // nil for SlackIntegration
	Every   time.Duration
	Secrets map[string]string // as on a Role
	Env     map[string]string
}

// SlackIntegration is the built-in kind. A company has it if a role has a Slack app.
const SlackIntegration = "slack"

const (
	maxIntegrations         = 32
	minIntegrationEvery     = 15 * time.Second
	defaultIntegrationEvery = 10 * time.Minute
)

// readIntegrations returns a document's integrations, sorted by kind.
func readIntegrations(root strictyaml.Map, roles []Role) (sorted []IntegrationSpec) {
	all := map[string]IntegrationSpec{}
	if slices.ContainsFunc(roles, func(r Role) bool { return r.Slack != nil }) {
		all[SlackIntegration] = IntegrationSpec{Kind: SlackIntegration, Every: defaultIntegrationEvery}
	}
	if n, ok := root.Get("integrations"); ok {
		kinds, places, _ := n.Entries(maxIntegrations)
		for i, kind := range kinds {
			all[kind] = readIntegration(places[i], kind)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(all)) {
		sorted = append(sorted, all[kind])
	}
	return sorted
}

func readIntegration(n strictyaml.Place, kind string) IntegrationSpec {
	in := IntegrationSpec{Kind: kind, Every: defaultIntegrationEvery}
	if events.ValidHandle(kind) != nil {
		n.Refuse(strictyaml.Quote(kind)+" cannot name an integration", "write "+TokenRule)
	}
	fields, ok := n.Fields("exec", "every", "secrets", "env")
	if !ok {
		return in
	}
	if every, ok := fields.Get("every"); ok {
		if in.Every, ok = every.Duration(); ok && in.Every < minIntegrationEvery {
			every.Refuse("is less than "+minIntegrationEvery.String(), "write a longer interval")
		}
	}
	if kind == SlackIntegration {
		refuseProgram(fields, "the kind slack is reserved for the built-in check; give your program another name", "exec", "secrets", "env")
		return in
	}
	if exec, ok := fields.Require("exec", "write exec: [program, argument]"); ok {
		in.Exec = readProgram(exec)
		if slices.ContainsFunc(in.Exec, secretPattern.MatchString) {
			exec.Refuse("names a secret, which is not filled in here", "write it into env")
		}
	}
	if secrets, ok := fields.Get("secrets"); ok {
		in.Secrets = readSecrets(secrets)
	}
	if env, ok := fields.Get("env"); ok {
		in.Env = readEnv(env, in.Secrets)
	}
	return in
}
