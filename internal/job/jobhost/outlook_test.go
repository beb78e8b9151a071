package jobhost_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

// bareHost holds dev without a node around it, so that nothing releases a seat that a test removes. Each of its
// totals stands at 70.
type bareHost struct {
	*jobhost.Host
	jobhost.Records
	t    *testing.T
	c    company.Company
	jobs []*job.Record
}

func newBareHost(t *testing.T, keys string) *bareHost {
	t.Helper()
	h := &bareHost{t: t}
	h.Host = jobhost.New(jobhost.Deps{Records: h, Company: func() company.Company { return h.c }})
	h.up()
	t.Cleanup(h.down)
	var err error
	if h.c, err = company.Parse("company.yaml", []byte(rigCompany+keys)); err != nil {
		t.Fatal(err)
	}
	return h
}

// up starts the seat with an empty revision, so that it needs no list of tools.
func (h *bareHost) up() {
	defer func(c company.Company) { h.c = c }(h.c)
	h.remove()
	established := make(chan struct{})
	close(established)
	if err := h.Up(h.t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("dev")}, Established: established}); err != nil {
		h.t.Fatal(err)
	}
}

func (h *bareHost) down()   { _ = h.Down(h.t.Context(), "dev", component.Voluntary) }
func (h *bareHost) remove() { h.c = company.Company{} }

func (h *bareHost) Jobs(string) []*job.Record { return h.jobs }

func (*bareHost) Total(string, string) events.TotalCounted {
	return events.TotalCounted{Sum: 70e6, Until: time.Now().AddDate(1, 0, 0)}
}

func listedShop(string) []tool.Tool {
	taking := func(name, argument string) tool.Tool {
		return tool.Tool{Name: name, Args: map[string]any{"properties": map[string]any{argument: true}}}
	}
	return []tool.Tool{taking("shop__refund", "who"), taking("shop__search", "query")}
}

const boundSender = "    bind: {\"shop__*\": {who: requester.sender}}\n"

func TestTheHolderAnswersFromItsToolsAndTotals(t *testing.T) {
	h := newBareHost(t, refundTiers+boundSender)
	withheld := []rules.WithheldTool{{Tool: "shop__search", Argument: "who"}}
	for q, want := range map[rules.Question]rules.Fate{
		{Handle: "dev"}: "",
		{Handle: "dev", Tool: "shop__refund", Args: `{"eur":30}`, Requester: userKim}: rules.Allowed,
		{Handle: "dev", Tool: "shop__refund", Args: `{"eur":31}`, Requester: userKim}: rules.NeedsApproval,
		{Handle: "dev", Tool: "shop__refund", Args: `{"eur":30}`}:                     rules.Denied,
	} {
		if got, err := h.AskRules(q, listedShop); err != nil || got.Outlook.Fate != want || !slices.Equal(got.Withheld, withheld) {
			t.Errorf("%+v: got %+v, %v; want %q", q, got, err, want)
		}
	}
}

// Its answer would be that no tool is withheld and nothing is counted.
func TestOnlyTheHolderAnswersAboutRules(t *testing.T) {
	stay := func(*bareHost) {}
	for name, c := range map[string]struct{ before, during func(*bareHost) }{
		"not held":             {(*bareHost).down, stay},
		"not in the revision":  {(*bareHost).remove, stay},
		"released meanwhile":   {stay, (*bareHost).down},
		"held again meanwhile": {stay, func(h *bareHost) { h.down(); h.up() }},
	} {
		h := newBareHost(t, boundSender)
		c.before(h)
		got, err := h.AskRules(rules.Question{Handle: "dev"}, func(string) []tool.Tool { c.during(h); return nil })
		if !errcode.Is(err, errcode.HolderUnavailable) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}

// begin opens a turn with one tool, and returns what checks its calls.
func (h *bareHost) begin(t tool.Tool, who events.Requester) func(args string) rules.Verdict {
	running := &turn.Turn{Request: runner.Request{Seat: "dev", Events: []runner.TriggerEvent{{ID: "a"}}, Tools: []tool.Tool{tool.OfServer(t, nil)}}}
	running.Baggage.Requester = who
	attempt := h.Begin(running)
	if err := attempt.Open(h.t.Context(), nil); err != nil {
		h.t.Fatal(err)
	}
	checker := attempt.(interface {
		Check(tool.Tool, json.RawMessage, bool) rules.Verdict
	})
	return func(args string) rules.Verdict { return checker.Check(t, json.RawMessage(args), false) }
}

// Without its role, the rest of the turn would have no rules.
func TestATurnGoesByTheNewestRevisionThatHasItsSeat(t *testing.T) {
	h := newBareHost(t, refundTiers)
	check := h.begin(tool.Tool{Name: "shop__refund"}, userKim)
	h.c = newBareHost(t, strings.Replace(refundTiers, "500", "300", 1)).c
	if v := check(`{"eur":301}`); v.Then != company.Deny {
		t.Errorf("after a revision: %+v", v)
	}
	h.remove()
	if v := check(`{"eur":501}`); v.Then != company.Deny {
		t.Errorf("after the seat's removal: %+v", v)
	}
}

func TestATurnBindsByTheSchemaThatItsAgentDoesNotSee(t *testing.T) {
	schema := map[string]any{"properties": map[string]any{"who": map[string]any{"type": "integer"}}}
	refund := tool.Tool{Name: "shop__refund", Args: schema, Hints: json.RawMessage(`{}`)}
	for sender, want := range map[string]company.RuleEffect{"42": "", "kim": company.Deny} {
		v := newBareHost(t, boundSender).begin(refund, events.Requester{Sender: sender})(`{}`)
		if v.Then != want || want == "" && string(v.Args) != `{"who":42}` {
			t.Errorf("%s: got %s, %q", sender, v.Args, v.Then)
		}
	}
}

// The node that takes a decision refuses it first, so only a direct call shows that the holder does not rely on it.
func TestTheHolderItselfRefusesAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newBareHost(t, "")
		j := job.Record{Handle: "dev", Key: events.RowKey("j"), Kind: events.JobApproval, State: events.JobEnded, Tool: "send", Args: job.Text(`{"eur":9}`)}
		j.Closed = true // so that no effect is owed
		h.jobs = []*job.Record{&j}
		d := job.Decision{ID: j.ID(), Verb: job.Change, Text: `{"eur":5}`, By: "ada", DryRun: true}
		if _, err := h.Decide(t.Context(), "dev", 0, d); !errcode.Is(err, errcode.WrongState) {
			t.Errorf("got %v, want WRONG_STATE", err)
		}
	})
}
