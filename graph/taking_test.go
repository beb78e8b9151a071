package graph_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/erasure/erased"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/work/conversation"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/seat/seattest"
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
func stepIn(t *testing.T, role, call string) (string, []graph.Operation) {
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
		if diff := cmp.Diff([]graph.Operation{graph.Intervene{Handle: "ada", Intervention: c.want}}, ops); diff != "" {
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

func (l listedJob) Scan(_ context.Context, _ string, visit func(job.Record)) (uint64, error) {
	visit(l.j)
	return 1, nil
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
		"a reader":                   {"read", "ada", "c", taking("zoe", "zoe"), `{"mayReply":false,"taking":{"person":"zoe","waitingSince":null,"returnsAt":null}}`},
		"an operator":                {"operate", "ada", "c", pay, `{"mayReply":true,"taking":null}`},
		"an escalation": {"operate", "ada", "c", taking("zoe", ""),
			`{"mayReply":true,"taking":{"person":"zoe","waitingSince":"2030-01-02T03:04:05Z","returnsAt":"2030-01-02T04:04:05Z"}}`},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, deps := withPeople(t, c.role)
			deps.Views, deps.Jobs = nestedViews{w}, listedJob{soleJob{j: c.j}}
			store := seattest.New(t, time.Minute).Conn
			deps.Conversations = conversation.NewIndex(conversation.Options{
				Store: store, Erasures: &erased.Turns{Store: store}, Log: deps.Log, Records: func() (time.Duration, bool) { return 0, false },
			})
			query := fmt.Sprintf(`{ conversation(handle: %q, conversation: %q) { mayReply taking { person waitingSince returnsAt } } }`, c.handle, c.key)
			if got := post(graph.New(deps), request(query, nil)); string(got.Data) != `{"conversation":`+c.want+`}` || len(got.Errors) > 0 {
				t.Errorf("%s: got %s, want %s", name, got.Raw, c.want)
			}
		})
	}
}
