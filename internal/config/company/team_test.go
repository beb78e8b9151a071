package company_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const mergedTeam = `company: {name: Acme}
roles:
  - &coder
    handle: shop
    runner: {sandbox: {}}
    confine: strict
    network: none
    sandbox: &sandbox {command: [claude, -p], setup: [make, deps]}
    repository: &repository {url: "https://git.example/team/shop", api: gitea, token: forge, label: agent, mention: true}
  - <<: *coder
    handle: web
    sandbox: {<<: *sandbox, timeout: 1h}
    repository: {<<: *repository, url: "https://git.example/team/web"}
    schedules: [{name: nightly, every: 24h}]
`

func TestRolesShareNestedMapsThroughMergeKeys(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(mergedTeam))
	if err != nil {
		t.Fatal(err)
	}

	shop, web := c.Roles[0].Sandbox, c.Roles[1].Sandbox
	if !slices.Equal(web.Setup, shop.Setup) || !web.Strict || !web.Repository.Mention {
		t.Errorf("web has not inherited everything: %+v", web)
	}
	if web.Timeout.Duration() != time.Hour || shop.Timeout == web.Timeout || shop.Repository.URL == web.Repository.URL {
		t.Errorf("got %+v and %+v", shop, web)
	}

	_, err = company.Parse("company.yaml", []byte("x-coder: &base {confine: strict}\n"+mergedTeam))
	if err == nil || !strings.Contains(err.Error(), "define an anchor where its value is first used") {
		t.Errorf("with a section of templates: %v", err)
	}
}

func TestAScheduleWithoutProposeIsWarnedOf(t *testing.T) {
	discarding := func(doc string) (paths []string) {
		for _, w := range company.Warnings("company.yaml", []byte(doc)) {
			if strings.Contains(w.Message, "is discarded") && strings.Contains(w.Fix, "propose: true") {
				paths = append(paths, w.Path)
			}
		}

		return paths
	}

	if got := discarding(mergedTeam); !slices.Equal(got, []string{"roles[1].schedules"}) {
		t.Errorf("got warnings at %q", got)
	}
	for from, to := range map[string]string{"mention: true": "propose: true", "[{name: nightly, every: 24h}]": "[]"} {
		if got := discarding(strings.Replace(mergedTeam, from, to, 1)); got != nil {
			t.Errorf("with %s: warnings at %q", to, got)
		}
	}
}

func TestSecretNames(t *testing.T) {
	doc := mergedTeam + `  - {handle: desk, runner: {exec: [sh]}, secrets: {key: d, again: forge}}
providers:
  router: {url: "https://llm.example/v1", api: openai-chat, key: a, headers: {X-Team: "${secret:b}"}}
hooks:
  shop: {to: desk, verify: github, secret: c}
`
	c, err := company.Parse("company.yaml", []byte(doc))
	if err != nil {
		t.Fatal(err)
	}

	if got, want := c.SecretNames(), []string{"a", "b", "c", "d", "forge"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
