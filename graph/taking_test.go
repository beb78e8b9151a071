package graph_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/projections"
)

// withPeople returns a company with people, in which the caller ann has that role.
func withPeople(t *testing.T, role string) (*world, graph.Deps) {
	t.Helper()
	c, err := company.Parse("company.yaml", []byte(`company: {name: Acme}
roles:
  - {handle: ada, runner: {exec: [a]}}
  - {handle: bob, runner: {exec: [a]}}
  - {handle: zoe, kind: human}
  - {handle: uma, kind: human, access: decide, seats: [ada]}
  - {handle: vic, kind: human, access: decide, seats: [bob]}`))
	if err != nil {
		t.Fatal(err)
	}
	w := acme(t)
	w.company = &c
	deps := w.deps(t)
	deps.Views, deps.Tokens = nestedViews{w}, tokens(t, "ann:"+annsToken+" "+role)
	return w, deps
}

// stepIn asks for a mutation, and returns the answer and what the holder was asked.
func stepIn(t *testing.T, role, call string) (string, []operation.Operation) {
	t.Helper()
	w, deps := withPeople(t, role)
	return post(graph.New(deps), request(`mutation { `+call+outcome+` }`, nil)).Raw, w.ops
}

func inChatOfAda(mutation, args string) string {
	return fmt.Sprintf(`%sConversation(handle: "ada", conversation: "c" %s)`, mutation, args)
}

func TestInterventionsThatReachTheHolder(t *testing.T) {
	for _, c := range []struct {
		role, mutation, args string
		want                 job.Intervention
	}{
		{"operate", "take", ``, job.Intervention{Verb: job.Take}},
		{"operate", "take", `for: ""`, job.Intervention{Verb: job.Take}},
		{"operate", "take", `for: "ann"`, job.Intervention{Verb: job.Take}}, // the caller need not have a role
		{"operate", "take", `for: "zoe"`, job.Intervention{Verb: job.Take, For: "zoe"}},
		{"operate", "take", `for: "uma"`, job.Intervention{Verb: job.Take, For: "uma"}},
		{"operate", "return", ``, job.Intervention{Verb: job.GiveBack}},
		{"operate", "replyTo", `text: "Hi", id: "1", keepAgent: true`, job.Intervention{Verb: job.Write, Text: "Hi", ID: "1", KeepAgent: true}},
		{"decide", "replyTo", `text: "Hi", id: "1"`, job.Intervention{Verb: job.Write, Text: "Hi", ID: "1", Named: true}},
	} {
		c.want.Conversation = "c"
		got, ops := stepIn(t, c.role, inChatOfAda(c.mutation, c.args))
		if diff := cmp.Diff([]operation.Operation{operation.Intervene{Handle: "ada", Intervention: c.want}}, ops); diff != "" {
			t.Errorf("%s %s gives %s (-want +got):\n%s", c.mutation, c.args, got, diff)
		}
	}
}

func TestInterventionsThatReachNoHolder(t *testing.T) {
	for _, c := range []struct{ role, call, want string }{
		{"operate", inChatOfAda("take", `for: "nobody"`), "has no person"},
		{"operate", inChatOfAda("take", `for: "bob"`), "has no person"},
		{"operate", inChatOfAda("take", `for: "vic"`), "her seats do not include"},
		{"operate", inChatOfAda("replyTo", `text: " "`), "the reply is empty"},
		{"operate", inChatOfAda("replyTo", `text: "Hi", id: "a\nb"`), "control characters"},
		{"operate", `takeConversation(handle: "ada", conversation: "a\nb")`, "control characters"},
		{"operate seats=bob", inChatOfAda("replyTo", `text: "Hi"`), "FORBIDDEN"},
		{"decide", inChatOfAda("take", ``), "FORBIDDEN"},
		{"decide", inChatOfAda("return", ``), "FORBIDDEN"},
		{"read", inChatOfAda("replyTo", `text: "Hi"`), "FORBIDDEN"},
	} {
		if got, ops := stepIn(t, c.role, c.call); !strings.Contains(got, c.want) || len(ops) > 0 {
			t.Errorf("%s as %s: got %s, want %s; the holder got %+v", c.call, c.role, got, c.want, ops)
		}
	}
}

// The holder would take the second reply for a repeat of the first.
func TestRepliesWithoutAnIDGetTheirOwn(t *testing.T) {
	call := inChatOfAda("replyTo", `text: "Hi"`)
	got, ops := stepIn(t, "operate", "a: "+call+outcome+" b: "+call)
	if len(ops) != 2 || ops[0] == ops[1] {
		t.Errorf("got %s; the holder got %+v", got, ops)
	}
}

// listedJob is a soleJob that lists find too.
type listedJob struct{ soleJob }

func (l listedJob) Summaries(context.Context) ([]*job.Summary, error) {
	return []*job.Summary{job.Summarize(l.j, "")}, nil
}

// nestedViews lets a request open a snapshot within another, as a store does. The rows must not change meanwhile.
type nestedViews struct{ *world }

func (v nestedViews) View(_ context.Context, fn func(projections.Reader) error) error {
	return fn(projections.NewView(v.rows))
}

func TestWhoMayReadAndAnswerAConversation(t *testing.T) {
	taking := func(to, by string) job.Record {
		return job.NewTaking("ada", events.RowKey("j"), "c", job.Customer{}, to, by, start)
	}
	hers, pay := taking("ann", "ops"), waitingPayment()
	pay.Conversation, pay.To = "c", "ann"
	const (
		hidden = `null`
		waits  = `{"mayReply":true,"taking":{"person":"ann","waitingSince":"2030-01-02T03:04:05Z","returnsAt":null}}`
	)
	for name, c := range map[string]struct {
		role, handle, key string
		j                 job.Record
		want              string
	}{
		"it is hers":                 {"decide", "ada", "c", hers, waits},
		"another conversation":       {"decide", "ada", "d", hers, hidden},
		"another seat's":             {"decide", "bob", "c", hers, hidden},
		"it is somebody else's":      {"decide", "ada", "c", taking("zoe", "ops"), hidden},
		"it has returned":            {"decide", "ada", "c", job.Return(hers, "", start), hidden},
		"it has an approval of hers": {"decide", "ada", "c", pay, hidden},
		"it has lapsed":              {"decide", "ada", "c", job.Lapse(taking("ann", ""), "1h", start), hidden},
		"a reader":                   {"read", "ada", "c", taking("zoe", "zoe"), `{"mayReply":false,"taking":{"person":"zoe","waitingSince":null,"returnsAt":null}}`},
		"an operator":                {"operate", "ada", "c", pay, `{"mayReply":true,"taking":null}`},
		"an escalation": {"operate", "ada", "c", taking("zoe", ""),
			`{"mayReply":true,"taking":{"person":"zoe","waitingSince":"2030-01-02T03:04:05Z","returnsAt":"2030-01-02T04:04:05Z"}}`},
	} {
		atDesk(t, name, c.role, func(d *desk) {
			d.jobs.all = []*job.Record{&c.j}
			query := fmt.Sprintf(`{ conversation(handle: %q, conversation: %q) { mayReply taking { person waitingSince returnsAt } } }`, c.handle, c.key)
			d.want(query, `^{"data":{"conversation":`+c.want+`}`)
		})
	}
}

func TestConversationsInWhichSheCannotReply(t *testing.T) {
	atDesk(t, "of another seat", "operate seats=bob", func(d *desk) {
		d.take("ada", "c", "ann")
		d.want(ofC(`mayReply`), "FORBIDDEN")
		d.want(`{ findConversations { edges { node { mayReply } } } }`, `"edges":\[\]`)
	})
	atDesk(t, "mail without one", "operate", func(d *desk) {
		d.wait(mailIn("", "m"))
		d.want(`{ conversation(handle: "ada", eventId: "m") { mayReply } }`, `"mayReply":false`)
	})
	atDesk(t, "it has just returned", "decide", func(d *desk) {
		d.take("ada", "c", "ann")
		d.jobs.returned = true
		d.want(ofC(`mayReply`), `"mayReply":false`)
	})
}

func TestAnEscalationOfARemovedSeatDoesNotReturn(t *testing.T) {
	atDesk(t, "", "read", func(d *desk) {
		j := d.take("ada", "c", "zoe")
		*j, d.w.company = job.Escalate(*j, start), &company.Company{}
		d.want(ofC(`taking { escalated returnsAt }`), `{"escalated":true,"returnsAt":null}`)
	})
}

// The holder has not read waiting mail yet. A taken chat has one customer, whom it knows.
func TestATakingBringsTheAddressOfWaitingMail(t *testing.T) {
	for name, c := range map[string]struct {
		role, key string
		setUp     func(d *desk, key string)
		told      bool
	}{
		"mail waits":             {"operate", "web:c", func(*desk, string) {}, true},
		"she only decides":       {"decide", "web:c", func(*desk, string) {}, true},
		"another seat's is hers": {"operate", "web:c", func(d *desk, key string) { d.take("bob", key, "zoe") }, true},
		"a person has the chat":  {"operate", "web:c", func(d *desk, key string) { d.take("ada", key, "zoe") }, false},
		"or an e-mail thread":    {"operate", "email:c", func(d *desk, key string) { d.take("ada", key, "zoe") }, true},
		"or another kind":        {"operate", "c", func(d *desk, key string) { d.take("ada", key, "zoe") }, true},
		"a person had it":        {"operate", "web:c", func(d *desk, key string) { j := d.take("ada", key, "zoe"); *j = job.Return(*j, "", start) }, true},
		"this node has no jobs":  {"operate", "web:c", func(d *desk, _ string) { d.deps.Jobs = nil }, true},
		"nothing is kept of it":  {"operate", "web:c", func(d *desk, _ string) { d.inbox.waiting = nil }, false},
	} {
		atDesk(t, name, c.role, func(d *desk) {
			hers := mailIn(c.key, "hers")
			hers.Baggage.ReplyTo = "chat:kim"
			d.wait(hers)
			d.wait(mailIn(c.key, "an operator's"))
			d.take("ada", "d", "zoe")
			c.setUp(d, c.key)
			call := map[string]string{"operate": `takeConversation(`, "decide": `replyToConversation(text: "Hi", `}[c.role]
			d.want(`mutation { `+call+`handle: "ada", conversation: "`+c.key+`") { __typename } }`, "Accepted")
			if got := d.w.ops[0].(operation.Intervene).Customer; (got != nil) != c.told || (got != nil && (got.Baggage.ReplyTo != "chat:kim" || !got.Waits)) {
				d.t.Errorf("the holder is told of %+v", got)
			}
		})
	}
}
