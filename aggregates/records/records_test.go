package records_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const someTask = "t-0123456789abcdef"

func TestTaskRules(t *testing.T) {
	long, note := new(records.LongText(strings.Repeat("x", records.MaxText))), new(records.LongText("note"))
	claim, full := records.Request{Method: records.Claim, Owner: new("ann")}, records.Situation{History: 1}
	for i, c := range []struct {
		before string // state and owner
		q      records.Request
		s      records.Situation
		want   string
	}{
		{"open ", claim, full, "doing ann 2"},
		{"open ann", claim, records.Situation{}, "doing ann 2"},
		{"doing ann", claim, records.Situation{}, "doing ann 1"},
		{"doing ann", records.Request{Method: records.Claim, Owner: new("ann"), Picked: true}, records.Situation{}, "TASK_TAKEN"},
		{"open bob", claim, records.Situation{}, "TASK_TAKEN"},
		{"open ", claim, records.Situation{Blocking: []string{someTask}}, "TASK_BLOCKED"},
		{"dropped ", claim, records.Situation{}, "TASK_CLOSED"},
		{"done ann", records.Request{State: records.Open, By: "person:ada"}, records.Situation{}, "TASK_CLOSED"},
		{"done bob", records.Request{Note: note}, records.Situation{}, "done bob 2"},
		{"doing bob", records.Request{State: records.Done}, records.Situation{}, "TASK_TAKEN"},
		{"doing bob", records.Request{State: records.Open, By: "person:ada"}, full, "open  2"},
		{"doing ann", records.Request{Owner: new("bob")}, records.Situation{}, "open bob 2"},
		{"doing ann", records.Request{Owner: new("ann")}, records.Situation{}, "doing ann 2"},
		{"open ", records.Request{Text: long, Version: 1}, records.Situation{}, "open  2"},
		{"open ", records.Request{Text: long, Note: note, Version: 1}, records.Situation{}, "BAD_ARGUMENTS"},
		{"open ", records.Request{Text: note, Version: 2}, records.Situation{}, "STALE_VERSION"},
		{"open ", records.Request{Note: note}, full, "ESTATE_FULL"},
		{"open ", records.Request{Note: note}, records.Situation{Totals: records.Totals{Records: 100_001}}, "ESTATE_FULL"},
		{"open ", records.Request{Note: note}, records.Situation{Totals: records.Totals{Text: 128<<20 + 1}}, "ESTATE_FULL"},
	} {
		r := records.Record{Kind: events.EstateTask, ID: someTask, Version: 1}
		r.Task.State, r.Task.Owner, _ = strings.Cut(c.before, " ")
		c.q.Method, c.q.By, c.q.Op = cmp.Or(c.q.Method, records.Update), cmp.Or(c.q.By, "seat:ann"), records.OpID()
		r, _, err := records.Decide(r, c.q, c.s)
		got := fmt.Sprintf("%s %s %d", r.Task.State, r.Task.Owner, r.Version)
		if err != nil {
			got = string(errcode.Of(err).Code)
		}
		if got != c.want {
			t.Errorf("case %d, %s: got %q, want %q", i, c.before, got, c.want)
		}
	}
}

func TestBadArgumentsAreNamed(t *testing.T) {
	path := func(p string) records.Request {
		return records.Request{Method: records.Get, Kind: events.EstatePage, ID: p}
	}
	for argument, requests := range map[string][]records.Request{
		"path":     {path(""), path("/a"), path("a/"), path("a/../b"), path("a b"), path("a.>"), path("a\n"), path(strings.Repeat("a", 201))},
		"title":    {{Method: records.Add}, {Title: new(" ")}, {Title: new("a\nb")}, {Title: new(strings.Repeat("é", 101))}},
		"priority": {{Priority: new(4)}, {Priority: new(-1)}},
		"labels":   {{Labels: []string{"A"}}, {Labels: slices.Repeat([]string{"a"}, 17)}},
		"needs":    {{Method: records.Add, Title: new("t"), Needs: []string{"*"}}, {Needs: slices.Repeat([]string{someTask}, 33)}},
		"state":    {{State: records.Doing}, {State: "closed"}},
		"version":  {{Text: new(records.LongText("x"))}, {Version: -1}},
		"note":     {{Note: new(records.LongText("\xff"))}},
		"limit":    {{Method: records.ListTasks, Limit: new(0)}, {Method: records.ListPaths, Limit: new(101)}},
		"after":    {{Method: records.ListTasks, After: "page:a"}},
		"query":    {{Method: records.Search}, {Method: records.Search, Query: strings.Repeat("a", 1001)}},
		"kind":     {{Method: records.Delete, Kind: events.EstateNode, ID: "a"}},
	} {
		for _, q := range requests {
			if q.Op = records.OpID(); q.Method == "" {
				q.Method, q.Kind, q.ID = records.Update, events.EstateTask, someTask
			}
			if err := q.Validate(); !errcode.Is(err, errcode.BadArguments) || !strings.HasPrefix(err.Error(), argument+": ") {
				t.Errorf("%+v: got %v, want a refusal of %s", q, err, argument)
			}
		}
	}
}

// After any writes, a repeat changes nothing, and the catalog agrees with a scan of the records.
func TestCatalogAgreesWithAScan(t *testing.T) {
	for seed := range uint64(20) {
		draw, c := rand.New(rand.NewPCG(seed, 0)), records.NewCatalog()
		all, ids := map[string]records.Record{}, []string{someTask}
		for step := range uint64(100) {
			other := ids[draw.IntN(len(ids))]
			q := records.Request{
				Method: []records.Method{records.Add, records.Add, records.Update, records.Update, records.Claim, records.Delete}[draw.IntN(6)], Kind: events.EstateTask, ID: other, Needs: []string{other},
				By: "person:ada", Op: records.OpID(fmt.Sprint(step)), Owner: &[]string{"", "ann"}[draw.IntN(2)], Priority: new(draw.IntN(4)), State: []string{"", records.Open, records.Done}[draw.IntN(3)],
			}
			next, changed, _ := records.Decide(all[q.Key().ID], q, records.Situation{Head: step})
			if !changed {
				continue
			}
			if again, changed, err := records.Decide(next, q, records.Situation{}); changed || err != nil || !reflect.DeepEqual(again, next) {
				t.Fatalf("seed %d: repeating %s gave %+v, %v", seed, q.Method, again, err)
			}
			if all[next.ID] = next; q.Method == records.Add {
				ids = append(ids, next.ID)
			}
			c.Put(next, step+1)
			for _, owner := range []string{"", "ann"} {
				want := slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
					task := all[id].Task
					return task.State != records.Open || task.Owner != owner || records.Unclosed(all[task.Needs[0]])
				})
				var listed []string
				for after := new(""); after != nil; {
					page := c.ListTasks(records.Request{Owner: &owner, Ready: new(true), Limit: new(2), After: *after})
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
		q := records.Request{Op: records.OpID()}
		if json.Unmarshal([]byte(text), &q) != nil || q.Validate() != nil {
			return
		}
		c := records.NewCatalog()
		if r, changed, _ := records.Decide(records.Record{}, q, records.Situation{Generation: 1}); changed {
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
