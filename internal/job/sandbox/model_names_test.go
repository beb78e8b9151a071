package sandbox_test

import (
	"cmp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestModelNames(t *testing.T) {
	type vars = map[string]string
	const haiku = "ANTHROPIC_DEFAULT_HAIKU_MODEL"
	order := []string{"JOB_MODEL", "ANTHROPIC_MODEL", haiku, "ANTHROPIC_DEFAULT_SONNET_MODEL", "ANTHROPIC_DEFAULT_OPUS_MODEL", "ANTHROPIC_DEFAULT_FABLE_MODEL"}

	for name, c := range map[string]struct {
		api, models string
		own, node   vars
		want        string // in that order, with - for a variable that is left alone
	}{
		"no list":              {want: "- - - - - -"},
		"one model":            {models: "a", want: "a a a a a a"},
		"OpenAI":               {api: company.APIResponses, models: "a b", want: "a - - - - -"},
		"families":             {models: "opus-5 eu.claude-Haiku-4 sonnet-5", want: "opus-5 opus-5 eu.claude-Haiku-4 sonnet-5 opus-5 opus-5"},
		"several of a family":  {models: "a haiku-4 haiku-5", want: "a a - a a a"},
		"the role's variables": {models: "a b", own: vars{"JOB_MODEL": "b", "ANTHROPIC_MODEL": "", haiku: "c"}, want: "- - - a a a"},
		"the role's default":   {models: "a b", own: vars{"ANTHROPIC_DEFAULT_MODEL": "b"}, want: "a - a a a a"},
		"the node's variables": {models: "a b", node: vars{haiku: "b", "ANTHROPIC_MODEL": "unlisted"}, want: "a a - a a a"},
	} {
		cfg := modelproxy.Config{API: cmp.Or(c.api, company.APIAnthropic), Models: strings.Fields(c.models)}
		names := sandbox.ModelNames(cfg, c.own, func(name string) string { return c.node[name] })

		var got []string
		for _, variable := range order {
			got = append(got, cmp.Or(names[variable], "-"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestAnIsolatedCommandInheritsNoModel(t *testing.T) {
	t.Setenv("ANTHROPIC_MODEL", "b")
	for plan, want := range map[*sandbox.LaunchPlan]string{{}: "b", {User: &subprocess.User{}}: "", {Confined: &subprocess.Confinement{}}: ""} {
		if got := sandbox.Inherited(*plan, "ANTHROPIC_MODEL"); got != want {
			t.Errorf("%+v inherits %q, want %q", *plan, got, want)
		}
	}
}
