package company_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// parseDev parses a company whose role dev has the given keys.
func parseDev(keys string) (company.Company, error) {
	return company.Parse("company.yaml", devDocument(keys))
}

func devDocument(keys string) []byte {
	return []byte(`
company: {name: Acme}
servers: {shop: {command: [shop]}}
roles:
  - {handle: dev, ` + keys + `}
  - {handle: ada, kind: human, slack_user: U024BE7LH}
`)
}

func TestSandboxDefaults(t *testing.T) {
	const minute, hour = 60_000, 3_600_000
	local := events.SandboxSpec{Command: []string{"sh"}, Timeout: 24 * hour, Keep: 168 * hour, LostAfter: 15 * minute, Confine: true}
	for keys, want := range map[string]events.SandboxSpec{
		`confine: bwrap, sandbox: {command: [sh]}`:                  local,
		`confine: bwrap, sandbox: {command: [sh], provider: local}`: local,
		`env: {HOST: a}, sandbox: {command: [sh], provider: [./ssh], timeout: 48h}`: {
			Command: []string{"sh"}, Provider: []string{"./ssh"}, ProviderEnv: map[string]string{"HOST": "a"},
			Timeout: 48 * hour, Keep: 30 * minute, LostAfter: 15 * minute,
		},
	} {
		c, err := parseDev("runner: {model: {prompt: Work.}}, " + keys)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(&want, c.Roles[0].Sandbox); diff != "" {
			t.Errorf("%s (-want +got):\n%s", keys, diff)
		}
	}
}

func TestJobKeysAreValidated(t *testing.T) {
	const exec = "runner: {exec: [a]}, "
	for keys, want := range map[string]string{
		exec + `supervisor: Ada`:                                  "write ada",
		exec + `supervisor: dev`:                                  "no human role",
		exec + `slack_user: U1`:                                   "only for humans",
		exec + `sandbox: {}`:                                      "has no command",
		exec + `sandbox: {command: [./work]}`:                     "relative path",
		exec + `sandbox: {command: [a, "${secret:k}"]}`:           "into sandbox.env",
		exec + `sandbox: {command: [a], env: {K: "${secret:k}"}}`: "no secret",
		exec + `sandbox: {command: [a], env: {JOB_ID: x}}`:        "set by the node",
		exec + `sandbox: {command: [a], provider: []}`:            "names no program",
		exec + `sandbox: {command: [a], keep: 0s}`:                "above zero",
		`runner: {echo: {}}, approve: [send]`:                     "calls no tools",
		`kind: human, supervisor: ada`:                            "has no jobs",
		`kind: human, slack_user: "@dev"`:                         "member ID",
		`kind: human, slack_user: U024BE7LH`:                      "already the slack_user of dev",
	} {
		if _, err := parseDev(keys); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestApprovalsAndSenders(t *testing.T) {
	c, err := parseDev(`runner: {exec: [a]}, servers: [shop], supervisor: ada, approve: [shop__*, send, remember]`)
	if err != nil {
		t.Fatal(err)
	}
	dev := c.Roles[0]
	for tool, want := range map[string]bool{"shop__order": true, "send": true, "shopping__order": false, "remember": false} {
		if got := dev.NeedsApproval(tool); got != want {
			t.Errorf("NeedsApproval(%s) = %v", tool, got)
		}
	}
	if got := dev.UnmatchedApprovals([]string{"send", "remember"}); !slices.Equal(got, []string{"shop__*", "remember"}) {
		t.Errorf("unmatched: %q", got)
	}
	for sender, want := range map[string]string{"ada": "ada", "slack:U024BE7LH": "ada", "dev": "", "slack:": ""} {
		if got, _ := c.HumanOf(sender); got != want {
			t.Errorf("HumanOf(%q) = %q, want %q", sender, got, want)
		}
	}
}

func TestApproveWarnings(t *testing.T) {
	for keys, want := range map[string]string{
		`approve: [send]`:                          "",
		`user: dev, approve: [order]`:              "can match no tool",
		`confine: bwrap, approve: [shop__*, send]`: "",
	} {
		got := company.Warnings("company.yaml", devDocument("runner: {exec: [a]}, servers: [shop], "+keys))
		if len(got) != min(1, len(want)) || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got %v, want %q", keys, got, want)
		}
	}
}
