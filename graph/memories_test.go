package graph_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// remembering answers for the holders of a world's seats.
type remembering struct{ w *world }

func (r remembering) Ask(_ context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error) {
	r.w.asking.Lock()
	defer r.w.asking.Unlock()
	seat := r.w.remembers[handle]
	if r.w.silent != nil || seat == nil {
		return knowledge.Answer{}, r.w.silent
	}
	now := start.Add(time.Hour)
	answer, err := seat.Find(q, now), error(nil)
	if q.Want != knowledge.WantHits {
		answer, err = seat.Answer(q, now, func(uint64) (events.Recorded, error) { return events.Recorded{}, events.ErrNotFound })
	}
	answer.Holder, answer.Epoch = nodeA, 2
	return answer, err
}

// Draft takes as long as a language model may.
func (r remembering) Draft(ctx context.Context, skill string, texts []string) (string, error) {
	if skill != "print" {
		return "", errcode.New(errcode.NoModel, "no model")
	}
	select {
	case <-time.After(r.w.thinks):
		return strings.Join(texts, "+"), nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func (r remembering) Summaries(_ context.Context, held map[events.Incarnation][]string, skills bool) (map[string]knowledge.Summary, map[events.Incarnation]error) {
	r.w.asking.Lock()
	defer r.w.asking.Unlock()
	known, silent := map[string]knowledge.Summary{}, map[events.Incarnation]error{}
	for owner, handles := range held {
		if owner != nodeA {
			silent[owner] = events.ErrUnavailable
			continue
		}
		for _, handle := range handles {
			if seat := r.w.remembers[handle]; seat != nil {
				sum := seat.Summary(start.Add(time.Hour))
				if skills {
					sum.Skills = seat.SkillNames(start.Add(time.Hour))
				}
				known[handle] = sum
			}
		}
	}
	return known, silent
}

// adasMemory has a row of each kind, and one that was forgotten.
func adasMemory() *knowledge.Seat {
	row := func(of string, o events.Origin) events.RowBody {
		return events.RowBody{Handle: "ada", Key: events.RowKey(of), Origin: o}
	}
	turn := events.Origin{By: events.ByTurn, WorkKey: "key", Trust: events.TrustOwn}
	told := events.Origin{By: events.ByTurn, Who: "bob", WorkKey: "key", Trust: events.TrustTold}
	known := row("bob", told)
	known.Prev = 2
	called := row("r/1", turn)
	called.Prev = 3
	seat := &knowledge.Seat{}
	for i, e := range []events.MemoryEvent{
		events.NoteKept{RowBody: row("The printer is on floor 2.", told), Text: "The printer is on floor 2.", About: []string{"bob"}, Until: start.Add(24 * time.Hour)},
		events.SkillLearned{RowBody: row("print", turn), Name: "print", Summary: "Print a page", Body: "Print a page\nfrom tray 1", Tools: []string{"send"}, State: events.SkillStale, Pinned: true, Why: "new tray"},
		events.PersonLearned{RowBody: known, Person: "bob", Name: "Bob", Known: []events.KnownFact{{Text: "drinks tea", At: start, Origin: told}}},
		events.EpisodeRecorded{
			RowBody: row("key", turn), Asked: "Please print page 7.", Answered: "Printed.", Account: "used tray 1", People: []string{"bob"},
			Tools: []string{"send"}, Skills: []string{"print"}, Outcome: events.OutcomeDone, Conversation: "printing",
			Calls: []events.CallDone{{Tool: "shop__order", Outcome: events.CallUnknown, Began: start, Epoch: 1, Begun: 2}},
			Began: start, Ended: start.Add(time.Minute), EventIDs: []string{"mail-1"}, Shown: []events.RowID{events.NewRowID(events.KindSkill, "print")}, Knew: 3,
		},
		events.RowForgotten{RowBody: row("secret", turn), Kind: events.KindNote, By: "ann", Why: "private"},
		events.CallReturned{
			RowBody: called, Outcome: events.CallMade, Value: []byte(`{"id":7}`), Ended: start.Add(time.Second),
			OutsideCall: events.OutsideCall{Run: "r", Number: 1, Tool: "shop__order", Args: []byte(`{"what":"ink"}`), EventIDs: []string{"mail-2"}, Node: "node-a", Began: start},
		},
	} {
		seq := uint64(i + 1)
		seat.Apply(events.Recorded{Stream: events.StreamMemories, Seq: seq, Meta: events.Meta{Time: start.Add(time.Duration(seq) * time.Second), Epoch: 2}, Event: e})
	}
	return seat
}

// TestMemoryErrors: each reason why a memory cannot be seen has a code of its own.
func TestMemoryErrors(t *testing.T) {
	const list = `{ memory(handle: "ada") { totalCount } }`
	for name, tc := range map[string]struct {
		silent            error
		query, code, more string
	}{
		"nobody holds the seat": {errcode.New(errcode.NoHolder, "no node holds it"), list, "NO_HOLDER", ""},
		"holder is silent":      {errcode.New(errcode.HolderUnavailable, "ask again"), list, "HOLDER_UNAVAILABLE", ""},
		"gone":                  {&knowledge.BeforeHistoryError{Kind: events.KindNote, Since: 7}, list, "BEFORE_HISTORY", "7"},
		"gone, not known when":  {&knowledge.BeforeHistoryError{Kind: events.KindNote}, list, "BEFORE_HISTORY", ""},
		"unknown seat":          {nil, `{ memory(handle: "adda") { totalCount } }`, "REFUSED", ""},
		"a person's place":      {nil, `{ recall(handle: "zoe", query: "tea") { searched } }`, "REFUSED", ""},
		"no moment":             {nil, `{ memory(handle: "ada", at: {position: "0"}) { totalCount } }`, "BAD_REQUEST", ""},
		"no row id":             {nil, `{ memoryRow(handle: "ada", id: "note-1") { text } }`, "BAD_REQUEST", ""},
		"a row without words":   {nil, `{ memoryRow(handle: "ada", id: "onboarding-0a1b2c3d4e5f60718293a4b5c6d7e8f9") { text } }`, "BAD_REQUEST", ""},
		"a draft like nobody":   {nil, `mutation { draftSkill(name: "print", like: []) }`, "BAD_REQUEST", ""},
		"a draft of no skill":   {nil, `mutation { draftSkill(name: "fly", like: ["ada"]) }`, "REFUSED", ""},
		"no words":              {nil, `{ recall(handle: "ada", query: " ") { searched } }`, "BAD_REQUEST", ""},
		"an unknown outcome":    {nil, `{ recall(handle: "ada", query: "tea", outcome: "success") { searched } }`, "BAD_REQUEST", ""},
		"calls, holder silent":  {errcode.New(errcode.HolderUnavailable, "ask again"), `{ calls(handle: "ada") { totalCount } }`, "HOLDER_UNAVAILABLE", ""},
		"another list's cursor": {nil, `{ conversations(handle: "ada", after: "bWVtb3J5OjE") { totalCount } }`, "BAD_REQUEST", ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := acme(t)
			w.silent = tc.silent
			got := ask(t, w, tc.query, nil)
			if got.code() != tc.code {
				t.Fatalf("got %s, want %s", got.Raw, tc.code)
			}
			if first, _ := got.Errors[0].Extensions["first"].(string); first != tc.more {
				t.Errorf("kept since %q, want %q", first, tc.more)
			}
		})
	}
}

// TestMemoryPages: a list goes on where its cursor says, and ends.
func TestMemoryPages(t *testing.T) {
	var ids []string
	var after any
	for range 10 {
		got := ask(t, acme(t), `query($after: String) { memory(handle: "ada", first: 1, after: $after) { edges { node { kind } } pageInfo { hasNextPage endCursor } totalCount } }`, vars{"after": after})
		var data struct {
			Memory struct {
				Edges    []struct{ Node struct{ Kind string } }
				PageInfo struct {
					HasNextPage bool
					EndCursor   string
				}
				TotalCount int
			}
		}
		err := json.Unmarshal(got.Data, &data)
		page := data.Memory
		if err != nil || len(page.Edges) != 1 || page.TotalCount != 4 {
			t.Fatalf("got %s", got.Raw)
		}
		ids, after = append(ids, page.Edges[0].Node.Kind), page.PageInfo.EndCursor
		if !page.PageInfo.HasNextPage {
			break
		}
	}
	if want := "[EPISODE PERSON SKILL NOTE]"; want != fmt.Sprint(ids) {
		t.Errorf("got %v, want %s", ids, want)
	}
}

// TestDraftTakesLong: a language model may take as long as the caller waits.
func TestDraftTakesLong(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := acme(t)
		w.thinks = 40 * time.Second
		for patience, want := range map[string]string{"2m": "", "10s": "UNAVAILABLE"} {
			r := request(`mutation { draftSkill(name: "print", like: ["ada"]) }`, nil)
			r.Header.Set("Tenure-Timeout", patience)
			if got := post(graph.New(w.deps(t)), r); got.code() != want {
				t.Errorf("within %s: got %s, want %s", patience, got.Raw, want)
			}
		}
	})
}

// TestMemoryActs: what a person wants changed reaches the operator as they said it.
func TestMemoryActs(t *testing.T) {
	id := string(knowledge.NoteID("The printer is on floor 2."))
	for mutation, want := range map[string]operation.Operation{
		`forgetMemory(handle: "ada", id: "` + id + `", reason: "x")`:                                     operation.ForgetMemory{Handle: "ada", Row: events.RowID(id)},
		`pinSkill(handle: "ada", name: "print", reason: "x")`:                                            operation.PinSkill{Handle: "ada", Name: "print", Pinned: true},
		`pinSkill(handle: "ada", name: "print", pinned: false, reason: "x")`:                             operation.PinSkill{Handle: "ada", Name: "print"},
		`restoreSkill(handle: "ada", name: "print", reason: "x")`:                                        operation.RestoreSkill{Handle: "ada", Name: "print"},
		`teachSkill(handle: "ada", name: "print", summary: "How to print", body: "Tray 1", reason: "x")`: operation.TeachSkill{Handle: "ada", Name: "print", Summary: "How to print", Body: "Tray 1"},
	} {
		w := acme(t)
		w.operate = func(operation.Operation) (graph.Done, error) {
			return graph.Done{Position: 7, Copies: []string{"backups"}}, nil
		}
		got := ask(t, w, `mutation { done: `+mutation+` { ... on Accepted { position copies } } }`, nil)
		if want := `{"done":{"position":"7","copies":["backups"]}}`; string(got.Data) != want {
			t.Errorf("%s: %s, want %s", mutation, got.Raw, want)
		}
		if len(w.ops) != 1 || w.ops[0] != want || w.acts[0].Actor != "ann" {
			t.Errorf("%s: %+v by %+v", mutation, w.ops, w.acts)
		}
	}
	if got := ask(t, acme(t), `mutation { forgetMemory(handle: "ada", id: "secret", reason: "x") { __typename } }`, nil); got.code() != "BAD_REQUEST" {
		t.Errorf("no id of a row: %s", got.Raw)
	}
	if got := ask(t, acme(t), `mutation { teachSkill(handle: "ada", name: "print", body: "", reason: "x") { __typename } }`, nil); got.code() != "BAD_REQUEST" {
		t.Errorf("no text: %s", got.Raw)
	}
}

// TestSharedSkills: three seats have a skill, and those whose holders are silent, or that have none, are
// counted as unknown.
func TestSharedSkills(t *testing.T) {
	w := acme(t)
	w.add(t, events.StreamFleet, claimSeat("gil", 1, nodeA))
	w.remembers = map[string]*knowledge.Seat{"ada": adasMemory(), "bob": adasMemory()}
	shared := func() string {
		return string(ask(t, w, `{ sharedSkills { skills { name id seats seatCount } totalCount silent { node } unknown } }`, nil).Data)
	}
	const silent = `"silent":[{"node":"node-b"},{"node":"node-c"}]`
	if got, want := shared(), `{"sharedSkills":{"skills":[],"totalCount":0,`+silent+`,"unknown":6}}`; got != want {
		t.Errorf("two seats have it: %s, want %s", got, want)
	}
	w.remembers["gil"] = adasMemory()
	want := `{"sharedSkills":{"skills":[{"name":"print","id":"` + string(events.NewRowID(events.KindSkill, "print")) +
		`","seats":["ada","bob","gil"],"seatCount":3}],"totalCount":1,` + silent + `,"unknown":5}}`
	if got := shared(); got != want {
		t.Errorf("three seats have it: %s, want %s", got, want)
	}
}
