package graph_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// editedCompany lets ann edit the prompt of support only. It has warnings about the seat hidden.
const editedCompany = `company: {name: Acme}
roles:
  - {handle: support, title: Help, runner: {model: {prompt: "old"}}, prompt_editors: [ann]}
  - {handle: hidden, runner: {model: {prompt: other}}, prompt_editors: [bob]}
  - {handle: echo, runner: {echo: {}}}
  - {handle: ann, kind: human, access: decide}
  - {handle: bob, kind: human}
`

// revisions is the event log of a company that can be revised. The node keeps working by the first revision.
type revisions struct {
	*world

	documents []string // by revision, from 1
	between   []string // each is applied just before one of the API's applies
	problems  company.Problems
	actor     string
}

func withRevisions(t *testing.T, role string) (*revisions, graph.Deps) {
	w := newWorld()
	r := &revisions{world: w, documents: []string{editedCompany}}
	c, err := company.Parse("", []byte(editedCompany))
	if err != nil {
		t.Fatal(err)
	}
	w.company = &c
	deps := w.deps(t)
	deps.NewestCompany, deps.Operator, deps.Tokens = r.newest, r, tokens(t, "ann:"+annsToken+" "+role)
	return r, deps
}

func (r *revisions) revise(document string) { r.documents = append(r.documents, document) }

func (r *revisions) newest(context.Context) (events.Recorded, bool, error) {
	packed, _, err := company.Pack([]byte(r.documents[len(r.documents)-1]), company.MaxDocument)
	return events.Recorded{Event: events.CompanyApplied{Revision: uint64(len(r.documents)), Document: packed}}, true, err
}

func (r *revisions) Apply(_ context.Context, by operation.Act, document string, expected *uint64, dry bool) (graph.Applied, error) {
	if len(r.between) > 0 {
		r.revise(r.between[0])
		r.between = r.between[1:]
	}
	now := uint64(len(r.documents))
	switch {
	case expected != nil && *expected != now:
		return graph.Applied{}, &aggregates.StaleRevisionError{Expected: *expected, Current: now}
	case dry || r.problems != nil:
		return graph.Applied{Problems: r.problems}, nil
	}
	r.revise(document)
	r.actor = by.Actor
	return graph.Applied{Revision: now + 1}, nil
}

func applyPrompt(deps graph.Deps, arguments string) string {
	const result = `{revision problems {path message fix} warnings {path message}}`
	return post(graph.New(deps), request(`mutation {applyPrompt(reason: "r" `+arguments+`) `+result+`}`, nil)).Raw
}

const editSupport = `handle: "support" prompt: "new" expectedPrompt: "old"`

func TestWhoMayEditAPrompt(t *testing.T) {
	const support, hidden = `{"handle":"support","title":"Help","prompt":"old"}`, `{"handle":"hidden","title":null,"prompt":"other"}`
	for role, listed := range map[string]string{
		"admin": support + "," + hidden, "operate": support, "decide": support, "read": "", "send": "", "operate seats=hidden": "",
	} {
		_, deps := withRevisions(t, role)
		got := post(graph.New(deps), request(`{editablePrompts {handle title prompt}}`, nil)).Raw
		if want := `"editablePrompts":[` + listed + `]`; role != "send" && !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", role, got, want)
		}
		for _, handle := range []string{"support", "hidden"} {
			r, deps := withRevisions(t, role)
			got := applyPrompt(deps, fmt.Sprintf(`handle: %q prompt: "new"`, handle))
			may := strings.Contains(listed, handle)
			if applied := r.actor == "ann"; applied != may || strings.Contains(got, "FORBIDDEN") == may {
				t.Errorf("%s on %s: got %s, want applied to be %v", role, handle, got, may)
			}
		}
	}
}

func TestApplyPromptOutcomes(t *testing.T) {
	edited := func(old, with string) string { return strings.Replace(editedCompany, old, with, 1) }
	retitled := edited("Help", "Aid")
	for name, tt := range map[string]struct {
		arguments string
		between   []string
		want      string
		applied   string // "" for nothing
	}{
		"applied":           {editSupport, nil, `"revision":2`, edited(`"old"`, `"new"`)},
		"a dry run":         {editSupport + " dryRun: true", nil, `"revision":null,"problems":[]`, ""},
		"an empty prompt":   {`handle: "support" prompt: ""`, nil, `"path":"prompt","message":"is empty"`, ""},
		"another prompt":    {`handle: "support" prompt: "new" expectedPrompt: "older"`, nil, `"refusal":"stale_revision"`, ""},
		"a repeat":          {`handle: "support" prompt: "old" expectedPrompt: "older"`, nil, `"problems":[]`, editedCompany},
		"a change between":  {editSupport, []string{retitled}, `"revision":3`, strings.Replace(retitled, `"old"`, `"new"`, 1)},
		"an edit between":   {editSupport, []string{edited("old", "hers")}, `"refusal":"stale_revision"`, ""},
		"removed meanwhile": {editSupport, []string{edited("[ann]", "[bob]")}, "FORBIDDEN", ""},
		"endless changes":   {editSupport, []string{retitled, retitled, retitled, retitled}, "kept changing", ""},
		"unreadable":        {editSupport, []string{"hidden: 1"}, "cannot read revision 2", ""},
	} {
		r, deps := withRevisions(t, "decide")
		r.between = tt.between
		got := applyPrompt(deps, tt.arguments)
		applied := ""
		if r.actor != "" {
			applied = r.documents[len(r.documents)-1]
		}
		if !strings.Contains(got, tt.want) || strings.Contains(got, "hidden") || applied != tt.applied {
			t.Errorf("%s: got %s, want %s; applied\n%s", name, got, tt.want, applied)
		}
	}
}

func TestOnlyAdminsReadOfTheRestOfTheDocument(t *testing.T) {
	for role, shown := range map[string]bool{"admin": true, "operate": false, "decide": false} {
		r, deps := withRevisions(t, role)
		r.problems = company.Problems{{Message: "about another seat"}}
		got := applyPrompt(deps, editSupport)
		if strings.Contains(got, "about another seat") != shown || strings.Contains(got, "bob") != shown || strings.Contains(got, `"problems":[]`) {
			t.Errorf("%s: got %s, want a problem, and shown to be %v", role, got, shown)
		}
	}
}

func TestARefusedPromptReadsNoDocument(t *testing.T) {
	for _, c := range []struct{ role, arguments, want string }{
		{"operate", `handle: "hidden" reason: "r"`, "FORBIDDEN"},
		{"admin", `handle: "support" reason: ""`, "reason: 0 bytes"},
		{"admin", `handle: "nobody" reason: "r"`, "has no seat"},
	} {
		_, deps := withRevisions(t, c.role)
		deps.NewestCompany = func(context.Context) (events.Recorded, bool, error) {
			t.Errorf("%s with %s has the company read", c.role, c.arguments)
			return events.Recorded{}, false, nil
		}
		got := post(graph.New(deps), request(`mutation {applyPrompt(prompt: "new" `+c.arguments+`) {revision}}`, nil)).Raw
		if !strings.Contains(got, c.want) {
			t.Errorf("%s with %s: %s", c.role, c.arguments, got)
		}
	}
}

func TestAPromptThatCannotBeAppliedNow(t *testing.T) {
	want := func(got, want string) {
		t.Helper()
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	r, deps := withRevisions(t, "admin")
	deps.Operator, r.applyErr = r.world, events.ErrUnknown
	want(applyPrompt(deps, editSupport), `"outcome":"unknown"`)
	deps.NewestCompany = func(context.Context) (events.Recorded, bool, error) { return events.Recorded{}, false, nil }
	want(applyPrompt(deps, editSupport), "no company yet")
	deps.NewestCompany = nil
	want(applyPrompt(deps, editSupport), "no node runs here")
	synctest.Test(t, func(t *testing.T) {
		r, deps := withRevisions(t, "admin")
		busy, _ := graph.NewBusy(deps)
		got := post(busy, request(`mutation {applyPrompt(reason: "r" `+editSupport+`) {revision}}`, nil))
		if got.code() != "UNAVAILABLE" || r.actor != "" {
			t.Errorf("while as many costly operations run as may: %s", got.Raw)
		}
	})
}

func TestAnApplyThatRanOutOfTimeMayHaveBeenMade(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for err, unknown := range map[error]bool{context.Canceled: true, events.ErrUnavailable: false, events.ErrBusy: false} {
		if got := graph.ApplyError(ctx, err); strings.Contains(got.Error(), "may have been applied") != unknown {
			t.Errorf("%v: %v", err, got)
		}
	}
}
