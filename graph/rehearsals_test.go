package graph_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/rehearsal"
)

// rehearseAs sends a mutation to an API whose holder answers with these states in turn, and returns what that was asked.
func rehearseAs(t *testing.T, role, arguments string, states ...rehearsal.State) (answer string, asked []rehearsal.Request) {
	_, deps := withRevisions(t, role)
	deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
		return func(_ context.Context, q rehearsal.Request) (rehearsal.Report, error) {
			asked = append(asked, q)
			return rehearsal.Report{State: states[min(len(asked), len(states))-1]}, nil
		}, nil
	}
	answer = post(graph.New(deps), request(`mutation {rehearseTurn(handle: "support" eventId: "m" id: "x" `+arguments+`) {state}}`, nil)).Raw
	return answer, asked
}

// withoutHolder returns an API that can plan rehearsals, and runs none.
func withoutHolder(t *testing.T, role string) graph.Deps {
	_, deps := withRevisions(t, role)
	deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
		return nil, context.Canceled
	}
	return deps
}

func TestWhoMayRehearseWhichDraft(t *testing.T) {
	drafts := map[string]string{"none": "", "prompt": `draft: {prompt: "new"}`, "company": `draft: {company: "roles: []"}`}
	for role, allowed := range map[string]string{
		"admin": "none prompt company", "operate": "none prompt", "decide": "none prompt", "read": "", "send": "", "operate seats=hidden": "",
	} {
		for name, draft := range drafts {
			got, asked := rehearseAs(t, role, draft, rehearsal.Done)
			if may := strings.Contains(allowed, name); may != (len(asked) > 0) || may == strings.Contains(got, "FORBIDDEN") {
				t.Errorf("%s with the draft %s: %s", role, name, got)
			}
		}
	}
}

func TestOnlyEditorsRehearseAnotherSeatsPrompt(t *testing.T) {
	for _, role := range []string{"operate", "decide"} {
		deps := withoutHolder(t, role)
		got := post(graph.New(deps), request(`{rehearsalPlan(handle: "hidden" draft: {prompt: "new"}) {parallel}}`, nil)).Raw
		if !strings.Contains(got, "FORBIDDEN") {
			t.Errorf("%s: %s", role, got)
		}
	}
}

func TestLiveReadsNeedAnOperator(t *testing.T) {
	for role, want := range map[string]string{"decide": "FORBIDDEN", "operate": "DONE"} {
		if got, _ := rehearseAs(t, role, "liveReads: true", rehearsal.Done); !strings.Contains(got, want) {
			t.Errorf("%s: %s", role, got)
		}
	}
}

func TestADraftInAVariableHasExactlyOneKey(t *testing.T) {
	for _, draft := range []map[string]any{{}, {"prompt": nil}, {"company": nil}, {"prompt": "a", "company": "b"}} {
		deps := withoutHolder(t, "admin")
		query := request(`query($d: Draft) {rehearsalPlan(handle: "support" draft: $d) {parallel}}`, map[string]any{"d": draft})
		if got := post(graph.New(deps), query).Raw; !strings.Contains(got, "BAD_REQUEST") {
			t.Errorf("%v: %s", draft, got)
		}
	}
}

func TestOnlyTheFirstQuestionToTheHolderHasTheDraft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got, asked := rehearseAs(t, "admin", "", rehearsal.Running, rehearsal.Running, rehearsal.Done)
		if !strings.Contains(got, "DONE") || len(asked) != 3 || asked[0].Work == nil || asked[2].Work != nil || asked[2].Key != asked[0].Key {
			t.Errorf("%s after %+v", got, asked)
		}
		for _, state := range []rehearsal.State{rehearsal.Running, rehearsal.NotBegun} {
			if got, _ := rehearseAs(t, "admin", "", state); !strings.Contains(got, "RUNNING") {
				t.Errorf("while the holder says %q: %s", state, got)
			}
		}
	})
}

func TestBadDraftsAreRefused(t *testing.T) {
	for _, draft := range []string{`{prompt: " "}`, `{company: ""}`, fmt.Sprintf(`{prompt: %q}`, strings.Repeat("<", 50<<10)), `{prompt: null}`, `{prompt: "a", company: "b"}`} {
		if got, asked := rehearseAs(t, "admin", "draft: "+draft, rehearsal.Done); len(asked) > 0 || !strings.Contains(got, `"errors"`) || strings.Contains(got, "INTERNAL") {
			t.Errorf("%.40s: %.300s", draft, got)
		}
	}
}

func TestASilentHolderIsReportedBeforeAClientGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, deps := withRevisions(t, "admin")
		deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
			return func(ctx context.Context, _ rehearsal.Request) (rehearsal.Report, error) {
				<-ctx.Done()
				return rehearsal.Report{}, ctx.Err()
			}, nil
		}
		began := time.Now()
		got := post(graph.New(deps), request(`mutation {rehearseTurn(handle: "support" eventId: "m" id: "x") {state}}`, nil)).Raw
		if !strings.Contains(got, "HOLDER_UNAVAILABLE") || time.Since(began) > 15*time.Second {
			t.Errorf("after %v: %s", time.Since(began), got)
		}
	})
}
