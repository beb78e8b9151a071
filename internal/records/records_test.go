package records

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/refusal"
)

const someTask = "t-0123456789abcdef"

func TestTaskRules(t *testing.T) {
	long, note := new(LongText(strings.Repeat("x", MaxText))), new(LongText("note"))
	claim, full := Request{Method: Claim, Owner: new("ann")}, Situation{History: 1}
	for i, c := range []struct {
		before string // state and owner
		q      Request
		s      Situation
		want   string
	}{
		{"open ", claim, full, "doing ann 2"},
		{"open ann", claim, Situation{}, "doing ann 2"},
		{"doing ann", claim, Situation{}, "doing ann 1"},
		{"doing ann", Request{Method: Claim, Owner: new("ann"), Picked: true}, Situation{}, "TASK_TAKEN"},
		{"open bob", claim, Situation{}, "TASK_TAKEN"},
		{"open ", claim, Situation{Blocking: []string{someTask}}, "TASK_BLOCKED"},
		{"dropped ", claim, Situation{}, "TASK_CLOSED"},
		{"done ann", Request{State: Open, By: "person:ada"}, Situation{}, "TASK_CLOSED"},
		{"done bob", Request{Note: note}, Situation{}, "done bob 2"},
		{"doing bob", Request{State: Done}, Situation{}, "TASK_TAKEN"},
		{"doing bob", Request{State: Open, By: "person:ada"}, full, "open  2"},
		{"doing ann", Request{Owner: new("bob")}, Situation{}, "open bob 2"},
		{"doing ann", Request{Owner: new("ann")}, Situation{}, "doing ann 2"},
		{"open ", Request{Text: long, Version: 1}, Situation{}, "open  2"},
		{"open ", Request{Text: long, Note: note, Version: 1}, Situation{}, "BAD_ARGUMENTS"},
		{"open ", Request{Text: note, Version: 2}, Situation{}, "STALE_VERSION"},
		{"open ", Request{Note: note}, full, "ESTATE_FULL"},
		{"open ", Request{Note: note}, Situation{Totals: Totals{Records: maxRecords + 1}}, "ESTATE_FULL"},
		{"open ", Request{Note: note}, Situation{Totals: Totals{Text: maxTotalText + 1}}, "ESTATE_FULL"},
	} {
		r := Record{Kind: events.EstateTask, ID: someTask, Version: 1}
		r.Task.State, r.Task.Owner, _ = strings.Cut(c.before, " ")
		c.q.Method, c.q.By, c.q.Op = cmp.Or(c.q.Method, Update), cmp.Or(c.q.By, "seat:ann"), OpID()
		r, _, err := Decide(r, c.q, c.s)
		got := fmt.Sprintf("%s %s %d", r.Task.State, r.Task.Owner, r.Version)
		if err != nil {
			got = string(refusal.Of(err).Code)
		}
		if got != c.want {
			t.Errorf("case %d, %s: got %q, want %q", i, c.before, got, c.want)
		}
	}
}

func TestBadArgumentsAreNamed(t *testing.T) {
	path := func(p string) Request { return Request{Method: Get, Kind: events.EstatePage, ID: p} }
	for argument, requests := range map[string][]Request{
		"path":     {path(""), path("/a"), path("a/"), path("a/../b"), path("a b"), path("a.>"), path("a\n"), path(strings.Repeat("a", 201))},
		"title":    {{Method: Add}, {Title: new(" ")}, {Title: new("a\nb")}, {Title: new(strings.Repeat("é", 101))}},
		"priority": {{Priority: new(4)}, {Priority: new(-1)}},
		"labels":   {{Labels: []string{"A"}}, {Labels: slices.Repeat([]string{"a"}, 17)}},
		"needs":    {{Method: Add, Title: new("t"), Needs: []string{"*"}}, {Needs: slices.Repeat([]string{someTask}, 33)}},
		"state":    {{State: Doing}, {State: "closed"}},
		"version":  {{Text: new(LongText("x"))}, {Version: -1}},
		"note":     {{Note: new(LongText("\xff"))}},
		"limit":    {{Method: ListTasks, Limit: new(0)}, {Method: ListPaths, Limit: new(101)}},
		"after":    {{Method: ListTasks, After: "page:a"}},
		"query":    {{Method: Search}, {Method: Search, Query: strings.Repeat("a", 1001)}},
		"kind":     {{Method: Delete, Kind: events.EstateNode, ID: "a"}},
	} {
		for _, q := range requests {
			if q.Op = OpID(); q.Method == "" {
				q.Method, q.Kind, q.ID = Update, events.EstateTask, someTask
			}
			if err := q.Validate(); !refusal.Is(err, refusal.BadArguments) || !strings.HasPrefix(err.Error(), argument+": ") {
				t.Errorf("%+v: got %v, want a refusal of %s", q, err, argument)
			}
		}
	}
}

// After any writes, a repeat changes nothing, and the catalog agrees with a scan of the records.
func TestCatalogAgreesWithAScan(t *testing.T) {
	for seed := range uint64(20) {
		draw, c := rand.New(rand.NewPCG(seed, 0)), NewCatalog()
		all, ids := map[string]Record{}, []string{someTask}
		for step := range uint64(100) {
			other := ids[draw.IntN(len(ids))]
			q := Request{
				Method: []Method{Add, Add, Update, Update, Claim, Delete}[draw.IntN(6)], Kind: events.EstateTask, ID: other, Needs: []string{other},
				By: "person:ada", Op: OpID(fmt.Sprint(step)), Owner: &[]string{"", "ann"}[draw.IntN(2)], Priority: new(draw.IntN(4)), State: []string{"", Open, Done}[draw.IntN(3)],
			}
			next, changed, _ := Decide(all[q.Key().ID], q, Situation{Head: step})
			if !changed {
				continue
			}
			if again, changed, err := Decide(next, q, Situation{}); changed || err != nil || !reflect.DeepEqual(again, next) {
				t.Fatalf("seed %d: repeating %s gave %+v, %v", seed, q.Method, again, err)
			}
			if all[next.ID] = next; q.Method == Add {
				ids = append(ids, next.ID)
			}
			c.Put(next, step+1)
			for _, owner := range []string{"", "ann"} {
				want := slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
					task := all[id].Task
					return task.State != Open || task.Owner != owner || Unclosed(all[task.Needs[0]])
				})
				var listed []string
				for after := new(""); after != nil; {
					page := c.ListTasks(Request{Owner: &owner, Ready: new(true), Limit: new(2), After: *after})
					for _, task := range page.Tasks {
						listed = append(listed, task.ID)
					}
					after = page.Next
				}
				byPriority := slices.SortedStableFunc(slices.Values(want), func(a, b string) int { return all[a].Task.Priority - all[b].Task.Priority })
				if !slices.Equal(listed, want) || !slices.Equal(c.Candidates(owner, ""), byPriority) {
					t.Fatalf("seed %d, step %d: listed %v and would claim %v; want %v", seed, step, listed, c.Candidates(owner, ""), want)
				}
			}
		}
	}
}

// FuzzRequest: a request that validates can be listed or decided, and what it writes can be stored.
func FuzzRequest(f *testing.F) {
	f.Add(`{"method":"put","kind":"page","id":"a/b.md","text":"YQ=="}`)
	f.Add(`{"method":"add","title":"t","labels":["a"]}`)
	f.Add(`{"method":"list-tasks","after":"1z:` + someTask + `"}`)
	subjects, _ := events.NewSubjects("p")
	f.Fuzz(func(t *testing.T, text string) {
		q := Request{Op: OpID()}
		if json.Unmarshal([]byte(text), &q) != nil || q.Validate() != nil {
			return
		}
		c := NewCatalog()
		if r, changed, _ := Decide(Record{}, q, Situation{Generation: 1}); changed {
			if w, err := events.Encode(subjects, events.Meta{}, r); err != nil || strings.Count(w.Subject, ".") != 3 {
				t.Fatalf("subject %q: %v", w.Subject, err)
			}
			c.Put(r, 1)
		}
		if n := len(c.ListTasks(q).Tasks) + len(c.ListPaths(q).Paths); int64(n) > c.Records {
			t.Fatalf("listed %d of %d", n, c.Records)
		}
	})
}
