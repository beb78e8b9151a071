package approval_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const shop = `company: {name: Acme}
servers:
  shop: {url: "https://shop.example/mcp", headers: {Account: one}, timeout: 5s}
  local: {command: [shop, --live], env: {DB: live}}
roles:
  - {handle: support, runner: {exec: [agent]}, servers: [shop, local], approve: [shop__*, local__*]}
`

func parse(t *testing.T, doc string) company.Company {
	t.Helper()
	c, err := company.Parse("company.yaml", []byte(doc))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestServerChanged(t *testing.T) {
	for _, c := range []struct {
		tool, old, new string
		want           bool
	}{
		{"shop__refund", "shop.example", "other.example", true},
		{"shop__refund", "Account: one", "Account: two", true},
		{"shop__refund", "5s", "9s", false},
		{"shop__refund", "--live", "--test", false},
		{"local__refund", "--live", "--test", true},
		{"local__refund", "DB: live", "DB: test", true},
		{"send", "shop.example", "other.example", false},
	} {
		j := job.Record{Handle: "support", Tool: c.tool}
		j.Server = approval.ServerOf(parse(t, shop), j)
		if got := approval.ServerChanged(parse(t, strings.Replace(shop, c.old, c.new, 1)), j); got != c.want {
			t.Errorf("%s after %q became %q: changed is %v", c.tool, c.old, c.new, got)
		}
	}
}

func TestLongCallsAreEqualBeforeAndAfterTheyAreStored(t *testing.T) {
	call := func(text string) job.Record {
		return job.Record{Kind: events.JobApproval, Tool: "send", Args: job.Text(`{"data":"` + strings.Repeat(text, 2000) + `"}`)}
	}
	stored, _ := job.Split(call("a"))
	if got := approval.CallOf(stored); got != approval.CallOf(call("a")) || got == approval.CallOf(call("b")) {
		t.Error("a stored call is not told from others by its arguments")
	}
}

func TestABlankJobHasTheCallOfItsOriginal(t *testing.T) {
	j := job.Record{Kind: events.JobApproval, Tool: "send", Args: job.Text(`{"to":"bank"}`)}
	call := approval.CallOf(j)
	if got := approval.CallOf(job.Blank(j, call, call, time.Now())); got != call {
		t.Errorf("got %q, want %q", got, call)
	}
}

func TestTimeTried(t *testing.T) {
	const stored = "this work has tried the same call at 2026-03-01T09:30:00Z, with the outcome made; check before you approve it"
	at := time.Date(2026, 3, 1, 10, 30, 0, 0, time.FixedZone("CET", 3600))
	if got := approval.TriedBefore(at, events.CallMade); got != stored {
		t.Errorf("got %q, want %q", got, stored)
	}
	if got := approval.TimeTried(stored); !got.Equal(at) {
		t.Errorf("got %v, want %v", got, at)
	}
	if got := approval.TimeTried(approval.CalledBeforeRestore(at)); !got.Equal(at) {
		t.Errorf("got %v before a restore, want %v", got, at)
	}
	if got := approval.TimeTried("nobody decided within 1h"); !got.IsZero() {
		t.Errorf("got %v of another text", got)
	}
}

func TestServerChangedCoversAnOperationsMethodAndPath(t *testing.T) {
	const api = `{company: {name: A}, roles: [{handle: a, runner: {exec: [a]}, servers: [s]}],
servers: {s: {url: "http://s", operations: {pay: {method: POST, path: /pay, description: Pays.}, get: {method: GET, path: /get}}}}}`
	j := job.Record{Handle: "a", Tool: "s__pay"}
	j.Server = approval.ServerOf(parse(t, api), j)
	for change, want := range map[[2]string]bool{{"POST", "PUT"}: true, {"/pay", "/give"}: true, {"pay:", "give:"}: true, {"Pays", "Gives"}: false, {"/get", "/find"}: false} {
		if got := approval.ServerChanged(parse(t, strings.Replace(api, change[0], change[1], 1)), j); got != want {
			t.Errorf("%s: got %t", change, got)
		}
	}
}
