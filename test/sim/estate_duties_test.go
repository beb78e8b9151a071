package sim_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
)

func (o *office) versionsKept(path string) int {
	return len(o.History(events.StreamEstate, o.Conn.Subjects().EstateRecord(events.EstatePage, path)))
}

func TestEstateRetentionWaitsForASilentNode(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.start("ab")
		for version := range 5 {
			o.do("a", onPage(records.Put, "p", version))
		}
		o.do("b", onPage(records.Put, "gone", 0))
		expect := func(heldBy, node string, versions, gone int) {
			t.Helper()
			o.Advance(25 * time.Second)
			if a, err := o.at("a").Anchor(t.Context()); err != nil || a.HeldBy != heldBy || a.Node != node || o.versionsKept("p") != versions || o.versionsKept("gone") != gone {
				t.Fatalf("got %+v, %v, with %d and %d events", a, err, o.versionsKept("p"), o.versionsKept("gone"))
			}
		}
		expect("age", "", 5, 1)
		for version := 1; version <= 5; version++ {
			if got := o.do("a", onPage(records.Get, "p", version)).Page.Text; got != fmt.Sprint("p ", version) {
				t.Errorf("version %d is %q", version, got)
			}
		}
		o.check(o.nodes["b"].Stop())
		o.do("a", onPage(records.Delete, "gone", 0))
		o.revise("1h", "1s")
		expect("node", "b", 5, 2)
		o.evict("b", true)
		expect("age", "", 1, 0)
		o.refused("a", onPage(records.Get, "p", 4), errcode.BeforeHistory, "newest is 5")
		o.evict("b", false)
		o.start("b")
		if o.awaitEqualCopies("ab"); o.logged("estate_copy_not_served", "reason=below_floor") != 1 || o.nodes["a"].Log.Count("estate_copy_not_served") > 0 {
			t.Errorf("want exactly the node that missed purged events to rebuild\na:\n%s\nb:\n%s", o.nodes["a"].Log, o.nodes["b"].Log)
		}
	})
}

func TestEstateRetentionDoesNotWaitForARemovedNode(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.start("ab")
		for version := range 3 {
			o.do("b", onPage(records.Put, "p", version))
		}
		o.check(o.nodes["b"].Stop())
		o.revise("1h", "1s")
		o.await("b holds the floor", func() bool {
			a, err := o.at("a").Anchor(t.Context())
			return err == nil && a.Node == "b"
		})

		_, err := o.nodes["a"].Up().Operator().Operate(t.Context(), byScript, operation.RemoveNode{Node: "b"})
		o.check(err)
		o.await("the old versions are purged", func() bool { return o.versionsKept("p") == 1 })
	})
}

func TestEstatePageRecreatedDuringItsPurgeStays(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		o.change = func(g *node.Given) { g.Config.Node.Roles = []string{"data"} }
		o.start("a")
		o.do("a", onPage(records.Put, "p", 0))
		o.do("a", onPage(records.Delete, "p", 0))
		o.Advance(2 * time.Second)
		o.nodes["a"].Conn.Faults.Slow(events.StreamEstate, "*.estate._log", 1, time.Second) // between choosing and purging
		done := make(chan error)
		go func() { done <- o.at("a").Maintain(t.Context()) }()
		o.Advance(time.Second / 2)
		o.do("a", onPage(records.Put, "p", 0))
		o.check(<-done)
		o.start("b")
		if o.awaitEqualCopies("ab"); o.versionsKept("p") != 1 || o.do("b", onPage(records.Get, "p", 0)).Page.Version != 3 {
			t.Errorf("%d events are left", o.versionsKept("p"))
		}
	})
}

// vehicleModel embeds texts about cars in one direction and all others in another. It rejects the word poison.
type vehicleModel struct {
	mu    sync.Mutex
	times map[string]int
}

func (m *vehicleModel) RoundTrip(r *http.Request) (*http.Response, error) {
	var asked struct{ Input []string }
	if err := json.NewDecoder(r.Body).Decode(&asked); err != nil || strings.Contains(fmt.Sprint(asked), "poison") {
		return &http.Response{StatusCode: http.StatusBadRequest, Body: http.NoBody}, nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	var data []string
	for i, text := range asked.Input {
		m.times[text]++
		vector := map[bool]string{true: "[1,0]", false: "[0,1]"}[text == "limousine" || text == "jalopy"]
		data = append(data, fmt.Sprintf(`{"index":%d,"embedding":%s}`, i, vector))
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(`{"data":[` + strings.Join(data, ",") + `]}`))}, nil
}

func TestEstateEmbedsEachTextOnce(t *testing.T) {
	inOffice(t, 1, func(t *testing.T, o *office) {
		model, titles := &vehicleModel{times: map[string]int{}}, []string{"limousine", "soup", "violin", "poison"}
		o.change = func(g *node.Given) {
			g.Embeddings = &llm.Embeddings{Width: 2, Endpoint: llm.Endpoint{URL: "http://m.example", Model: "m", Client: http.Client{Transport: model}}}
		}
		o.start("abc")
		for _, title := range titles {
			o.do("a", addTask(title, ""))
		}
		o.Advance(10 * time.Second)
		o.do("b", records.Request{Method: records.Claim, Kind: events.EstateTask, Owner: new("s0")})
		o.do("b", records.Request{Method: records.Delete, Kind: events.EstateTask, ID: o.tasks("b")[2].ID})
		o.check(o.nodes["a"].Stop())
		o.Advance(20 * time.Second)
		if res := o.do("c", records.Request{Method: records.Search, Query: "jalopy"}); !res.Semantic || len(res.Hits) != 1 || res.Hits[0].Excerpt != "limousine" {
			t.Errorf("by meaning: %+v", res)
		}
		if res := o.do("c", records.Request{Method: records.Search, Query: "poison"}); res.Semantic || len(res.Hits) != 1 {
			t.Errorf("while the endpoint fails: %+v", res)
		}
		status, err := o.at("b").Overview(t.Context())
		o.check(err)
		vectors := len(recordsOf[events.RecordEmbedded](&o.spenders, events.StreamVectors))
		model.mu.Lock()
		defer model.mu.Unlock()
		if vectors != 2 || *status.Unembedded != 1 || slices.ContainsFunc(titles[:3], func(text string) bool { return model.times[text] != 1 }) {
			t.Errorf("%d vectors, %d records without one, after embedding %v", vectors, *status.Unembedded, model.times)
		}
	})
}

func TestEstatePromotesSharedSkills(t *testing.T) {
	inOffice(t, 4, func(t *testing.T, o *office) {
		o.document = strings.Replace(o.document, "s3,", "s3, memory: {scope: sender},", 1)
		o.change = func(g *node.Given) {
			if g.Config.Node.Roles = []string{"seats", "data"}; g.Config.Node.ID != "a" {
				g.Config.Node.Roles = []string{"workers", "data"} // its first tick is at once
			}
		}
		o.start("a")
		o.Advance(o.TTL)
		for name, seats := range map[string][]string{"release notes": {"s0", "s1", "s2"}, "private": {"s1", "s2", "s3"}} {
			for _, seat := range seats {
				o.check(o.operate(o.nodes["a"], operation.TeachSkill{Handle: seat, Name: name, Body: "As " + seat + " does."}))
			}
		}
		o.start("b")
		o.Advance(5 * time.Second)
		page := o.do("a", onPage(records.Get, "skills/release-notes.md", 0)).Page
		if paths := o.do("a", records.Request{Method: records.ListPaths}).Paths; len(paths) != 1 || page.By != "seat:s0" || !strings.Contains(page.Text, "As s0 does.") {
			t.Errorf("got %d pages, among them %+v", len(paths), page)
		}

		o.do("a", onPage(records.Delete, page.Path, 0))
		o.await("its text is purged", func() bool { return o.versionsKept(page.Path) < 2 })
		o.check(o.nodes["b"].Stop())
		o.start("b")
		o.Advance(25 * time.Second)
		o.refused("a", onPage(records.Get, page.Path, 0), errcode.UnknownRecord, page.Path)
	})
}
