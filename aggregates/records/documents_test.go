package records_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestWhoChangesDocuments(t *testing.T) {
	own := records.Record{Kind: events.EstatePage, ID: "help/a", Version: 2}
	synced := own
	synced.Origin = records.Origin{To: "help/", Document: "a"}
	put := records.Request{Method: records.Put, Text: new(records.LongText("text")), Version: 2}
	for name, c := range map[string]struct {
		r    records.Record
		q    records.Request
		by   string
		want errcode.Code
	}{
		"a person edits":             {synced, put, "person:ada", ""},
		"a seat edits":               {synced, put, "seat:other", errcode.ReadOnly},
		"a seat adds":                {records.Record{}, records.Request{Method: records.Put}, "seat:other", errcode.ReadOnly},
		"a sync deletes":             {synced, records.Request{Method: records.Delete, Synced: true, Version: 2}, "person:ada", ""},
		"a sync deletes an edit":     {synced, records.Request{Method: records.Delete, Synced: true, Version: 1}, "person:ada", errcode.StaleVersion},
		"a sync deletes an own page": {own, records.Request{Method: records.Delete, Synced: true, Version: 2}, "person:ada", errcode.BadArguments},
	} {
		c.q.Kind, c.q.ID, c.q.By, c.q.Op = events.EstatePage, "help/a", c.by, records.OpID(name)
		next, _, err := records.Decide(c.r, c.q, records.Situation{Reader: "support", MaxSize: 1 << 20})
		if c.want == "" && err != nil || c.want != "" && !errcode.Is(err, c.want) || !next.Deleted && next.Origin != c.r.Origin {
			t.Errorf("%s: got %v and the origin %v, want %q", name, err, next.Origin, c.want)
		}
	}
}

func TestASyncWritesOnlyUnderItsPrefix(t *testing.T) {
	for to, valid := range map[string]bool{"help/": true, "help": false, "other/": false, "": false} {
		q := records.Request{
			Method: records.Put, Kind: events.EstatePage, ID: "help/a", Text: new(records.LongText("")), Op: records.OpID(), Synced: true, Origin: records.Origin{To: to, Document: "a"},
		}
		if err := q.Validate(); (err == nil) != valid {
			t.Errorf("%q: got %v", to, err)
		}
	}
}

func FuzzPrefix(f *testing.F) {
	f.Add("./help/**")
	f.Fuzz(func(t *testing.T, text string) {
		prefix, err := records.ParsePrefix(text)
		if err == nil && records.Under([]string{prefix}, strings.TrimSuffix(prefix, "/")+"x/a") {
			t.Errorf("%q covers what is not below it", text)
		}
	})
}

func TestAListStaysWithinItsPrefixes(t *testing.T) {
	c := records.NewCatalog()
	for i, path := range []string{"faq", "faq/a", "help", "help/a", "helpdesk/a"} {
		c.Put(records.Record{Kind: events.EstatePage, ID: path, Version: 1}, uint64(i))
	}
	var got []string
	for _, p := range c.ListPaths(records.Request{Method: records.ListPaths, Within: []string{"faq/", "help"}}).Paths {
		got = append(got, p.Path)
	}
	if !slices.Equal(got, []string{"faq/a", "help", "help/a"}) {
		t.Errorf("got %q", got)
	}
}

func TestFrontMatter(t *testing.T) {
	for lines, want := range map[string]string{"title: 'Returns'\r": "Returns", "title:\nlayout: page": "", "title: >-\n  Returns": "Returns"} {
		block := "---\n" + lines + "\n---\n"
		if title, size := records.FrontMatter(block + "# Heading"); title != want || size != len(block) {
			t.Errorf("%q: got %q and %d bytes", lines, title, size)
		}
	}
}

func TestFrontMatterAsPeopleTypeIt(t *testing.T) {
	for text, isBlock := range map[string]bool{
		"\n--- \n\n# not yet\ndraft: true\n---\t\n":   true,
		"---\ndraft: true\n---":                       true,
		"+++\r\ndraft = true\r\n+++ ":                 true,
		"--- # not yet\ndraft: true\n---\n":           true,
		"---\ntítulo: Remos\ndraft: true\n---\n":      true,
		"---\nchecked by: Ada\ndraft: true\n---\n":    true,
		"---\n  draft: true\n---\n":                   true,
		"---\nBring these things along: a hat\n---\n": false,
		"---\nNote: a hat\n--- or a cap\n":            false,
	} {
		if _, size := records.FrontMatter(text); isBlock && size != len(text) || !isBlock && size != 0 {
			t.Errorf("%q: got %d bytes", text, size)
		}
	}
}
