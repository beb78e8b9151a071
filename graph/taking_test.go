package graph_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/job"
)

// stepIn asks for a mutation as ann with that role, and returns the answer and what the holder was asked.
func stepIn(t *testing.T, role, call string) (string, []graph.Operation) {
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
	deps.Tokens = tokens(t, "ann:"+annsToken+" "+role)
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
