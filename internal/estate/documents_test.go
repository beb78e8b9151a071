package estate_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// startWithDocuments starts a service whose seat support has the documents help/.
func startWithDocuments(t *testing.T) *estate.Service {
	s, _ := start(t, natstest.R1(t).Store(0), "n", t.TempDir(), quiet)
	for path, text := range map[string]string{"help/returns.md": "Refunds take <5 days.", "helpdesk/keys.md": "Refunds need the key 1234."} {
		_, err := s.Do(t.Context(), records.Request{Method: records.Put, Kind: events.EstatePage, ID: path, Text: new(records.LongText(text)), By: "person:ada", Op: records.OpID(path)})
		check(t, err)
	}
	_, err := s.PutFile(t.Context(), records.Request{ID: "refunds.csv", By: "person:ada", Op: records.OpID("file")}, []byte("1234"))
	check(t, err)
	_, err = s.Do(t.Context(), records.Request{Method: records.Add, Kind: events.EstateTask, Title: new("Refunds to 1234"), Op: records.OpID("task")})
	check(t, err)
	return s
}

func TestSeatsAndDocuments(t *testing.T) {
	t.Parallel()
	s := startWithDocuments(t)
	for _, c := range [][3]string{
		{"support", `search {"query":"refunds"}`, `"hits":[{"kind":"page","id":"help/returns.md","excerpt":"Refunds take \u003c5 days.","by":"person:ada"}]`},
		{"support", `search {"query":"refunds","kind":"task"}`, `"hits":[]`},
		{"support", `list_paths {}`, `"paths":[{"kind":"page","path":"help/returns.md","version":1}]`},
		{"support", `read_page {"path":"help/returns.md"}`, "5 days"},
		{"support", `read_page {"path":"helpdesk/keys.md"}`, "not among your documents"},
		{"support", `read_page {"path":"help/../helpdesk/keys.md"}`, "BAD_ARGUMENTS"},
		{"support", `get_file {"path":"refunds.csv"}`, "not among your documents"},
		{"removed", `read_page {"path":"helpdesk/keys.md"}`, "UNKNOWN_SEAT"},
		{"dev", `read_page {"path":"helpdesk/keys.md"}`, "1234"},
		{"dev", `write_page {"path":"help/returns.md","text":"x","version":1}`, "READ_ONLY"},
		{"dev", `put_file {"path":"help/new.md","text":"x"}`, "READ_ONLY"},
		{"dev", `write_page {"path":"helpdesk/new.md","text":"x"}`, `"version":1`},
	} {
		kit, _ := tool.NewKit(tool.Run{ID: "run", Seat: c[0]}, s.Tools())
		name, args, _ := strings.Cut(c[1], " ")
		value, err := kit.Call(t.Context(), name, []byte(args))
		if got := fmt.Sprint(string(value), err); !strings.Contains(got, c[2]) {
			t.Errorf("%s calls %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestPassagesComeFromTheSeatsDocuments(t *testing.T) {
	t.Parallel()
	s := startWithDocuments(t)
	large := records.LongText(strings.Repeat("lorem ", 2000)) // or the folder would be passed whole
	_, err := s.Do(t.Context(), records.Request{Method: records.Put, Kind: events.EstatePage, ID: "help/z", Text: &large, By: "person:ada", Op: records.OpID("z")})
	check(t, err)

	for _, c := range [][3]string{
		{"support", `{"text":"When is my refund due?"}`, `[{"path":"help/returns.md","version":1,"text":"Refunds take <5 days."}]`},
		{"support", `{"body":{"issue":["Refund ` + strings.Repeat("now ", 10_000) + `"]}}`, `[{"path":"help/returns.md","version":1,"text":"Refunds take <5 days."}]`},
		{"support", `{"text":"Hello","quoted":"Refunds"}`, `[]`},
		{"support", `null`, `[]`},
		{"dev", `{"text":"Refund"}`, ``},
	} {
		role, _ := s.Company().Role(c[0])
		got, err := s.PassagesFor(t.Context(), role, []json.RawMessage{[]byte(c[1])})
		if string(got) != c[2] || err != nil {
			t.Errorf("%s gets %.50s: got %s and %v", c[0], c[1], got, err)
		}
	}
	draft, _ := s.Company().Role("support")
	draft.Documents = []string{"helpdesk/"}
	got, err := s.PassagesFor(t.Context(), draft, []json.RawMessage{[]byte(`{"text":"Refund"}`)})
	if want := `[{"path":"helpdesk/keys.md","version":1,"text":"Refunds need the key 1234."}]`; string(got) != want {
		t.Errorf("a draft with other documents: got %s and %v", got, err)
	}
}

func TestDescribedHasToolsOnlyWithAnEstate(t *testing.T) {
	t.Parallel()
	with, without := estate.Described(company.Company{Estate: &company.EstateSpec{}}), estate.Described(company.Company{})
	if len(with) == 0 || len(without) > 0 {
		t.Errorf("%d tools with an estate, and %d without", len(with), len(without))
	}
}

func TestALongPageGivesItsBestPart(t *testing.T) {
	filler := strings.Repeat(strings.Repeat("Nothing to see. ", 55)+"\n\n", 6)
	for _, head := range []string{"# Terms\n\n", "---\nslug: a\ntitle: \"# Terms\"\n---\n"} {
		got := estate.PassageOf(head+filler+"A voucher lasts three years.\n\n"+filler, "How long is my voucher valid?")
		if !strings.HasPrefix(got, "# Terms\n[…]\n") || !strings.Contains(got, "three years") || !strings.HasSuffix(got, "[…]\n") || len(got) > 3100 {
			t.Errorf("got %d bytes:\n%s", len(got), got)
		}
	}
}

func TestPagesAreRankedByTitlesAndByWordsThatStandTogether(t *testing.T) {
	filler, x := "\n\n"+strings.Repeat("Nothing to see. ", 60)+"\n\n", estate.NewIndex()
	put := func(path, text string) { x.Put(records.Record{Kind: events.EstatePage, ID: path, Text: text}) }
	put("a", "Page\n\nvoucher"+filler+filler+"expires")
	put("b", "Page\n\nvoucher expires"+filler+filler)
	put("c", "Other\n\nwarranty")
	put("d", "Warranty\n\nother")
	for query, want := range map[string]string{"voucher expires": "b a", "warranty": "d c"} {
		if got := x.Find(query, 3); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s: got %q, want %s", query, got, want)
		}
	}
	put("a", "short")
	x.Put(records.Record{Kind: events.EstatePage, ID: "b", Deleted: true})
	if got := x.Pieces(); got != 3 {
		t.Errorf("%d pieces are left of three short pages", got)
	}
}

// The two pages of each pair have the same words.
func TestPhrasesAndHeadingsDecideBetweenPages(t *testing.T) {
	for query, texts := range map[string][2]string{
		"boat houses": {"Lake\n\nhouse boat", "Lake\n\nboat house"},
		"mooring":     {"Lake\n\n## Winter\n\nMooring", "Lake\n\n## Mooring\n\nWinter"},
	} {
		x := estate.NewIndex()
		for i, text := range texts {
			x.Put(records.Record{Kind: events.EstatePage, ID: fmt.Sprint(i), Text: text})
		}
		if got := x.Find(query, 2); !slices.Equal(got, []string{"1", "0"}) {
			t.Errorf("%s: got %q", query, got)
		}
	}
}

// sharedSkills are the memories of seats that all have the skills taken and vacant.
type sharedSkills struct{}

func (sharedSkills) Summaries(context.Context, map[events.Incarnation][]string, bool) (map[string]knowledge.Summary, map[events.Incarnation]error) {
	all := knowledge.Summary{Skills: []string{"taken", "vacant"}}
	return map[string]knowledge.Summary{"dev": all, "support": all, "s0": all}, nil
}

func (sharedSkills) Ask(context.Context, string, knowledge.Inquiry) (knowledge.Answer, error) {
	return knowledge.Answer{Rows: []knowledge.Found{{Row: knowledge.Row{Event: events.SkillLearned{Name: "skill"}}}}}, nil
}

func TestASkillAmongTheDocumentsKeepsNoOtherFromBeingPromoted(t *testing.T) {
	t.Parallel()
	s := startWithDocuments(t)
	check(t, s.Promote(t.Context(), sharedSkills{}, nil))
	res, err := s.Do(t.Context(), records.Request{Method: records.ListPaths, Prefix: "skills/"})
	if err != nil || len(res.Paths) != 1 || res.Paths[0].Path != "skills/vacant.md" {
		t.Errorf("got %v and %v", res.Paths, err)
	}
}
