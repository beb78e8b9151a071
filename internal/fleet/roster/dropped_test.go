package roster_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// shopWith returns a document in which the owner edits the prompt, and the developer the title.
func shopWith(prompt, title string) string {
	const opening = "You answer the customers of a print shop, in their language. "
	return fmt.Sprintf("company: {name: Shop}\nroles:\n- handle: desk\n  title: %s\n  runner: {agent: codex, prompt: %q}\n", title, opening+prompt)
}

func TestRestartWithAnEditedFile(t *testing.T) {
	const ada = "- {handle: ada, kind: human}\n"
	first, kind := shopWith("Be brief.", "Desk"), shopWith("Be kind.", "Desk")
	many := first
	for i := range 30 {
		many += fmt.Sprintf("- {handle: p%02d, kind: human}\n", i)
	}
	for name, c := range map[string]struct {
		applied, file string
		keep, refused bool
		revision      uint64
		logged        []string // nil: neither of the two lines
	}{
		"drops a prompt": {
			applied: kind, file: shopWith("Be brief.", "Support"), revision: 3,
			logged: []string{"company_changes_dropped", "roles[desk].runner.prompt", "Be kind.", "Be brief.", "show --revision 2 | tenure company apply -"},
		},
		"keeps a prompt": {
			applied: kind, file: shopWith("Be brief.", "Support"), keep: true, revision: 2,
			logged: []string{"company_file_conflicts", "Be kind."},
		},
		"drops the middle of a prompt": {
			applied: shopWith("Be kind."+strings.Repeat(" Quote prices.", 9), "Desk"), file: shopWith("Be rude."+strings.Repeat(" Quote prices.", 9), "Desk"), revision: 3,
			logged: []string{"Be kind.", "Be rude."},
		},
		"drops a credential": {
			applied: first + "  env: {KEY: hunter2}\n", file: shopWith("Be brief.", "Support"), revision: 3,
			logged: []string{"roles[desk].env.KEY: (hidden) -> (not set)"},
		},
		"brings back what was removed": {
			applied: strings.Replace(first, "  title: Desk\n", "", 1), file: first + ada, revision: 3,
			logged: []string{"roles[desk].title: (not set) -> "},
		},
		"drops an empty list": {
			applied: first + "  seat_tools: []\n", file: kind, revision: 3,
			logged: []string{"roles[desk].seat_tools: "},
		},
		"drops too many to list": {applied: many, file: kind, revision: 3, logged: []string{"roles[p09].kind"}},
		"is of another company":  {applied: kind, file: strings.Replace(first, "Shop", "Other", 1), keep: true, refused: true},
		"has the change":         {applied: kind, file: strings.Replace(kind, "roles:\n", "roles:\n"+ada, 1), keep: true, revision: 3},
		"only comments differ":   {applied: first + "# seen\n", file: kind, keep: true, revision: 3},
		"nobody applied":         {applied: first, file: kind, keep: true, revision: 2},
		"is unchanged":           {applied: kind, file: first, revision: 2},
	} {
		t.Run(name, func(t *testing.T) {
			f := seattest.New(t, time.Minute)
			var log seattest.Records
			start := func(text string) (*roster.Keeper, error) {
				keeper := roster.New(roster.Deps{Node: "n", Store: f.Conn, Shell: f.Op, Log: log.Logger(), KeepApplied: c.keep})
				return keeper, keeper.Start(t.Context(), &roster.Document{Name: "company.yaml", Text: []byte(text)})
			}
			if _, err := start(first); err != nil {
				t.Fatal(err)
			}
			_, applied, err := roster.Pack("", []byte(c.applied))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := f.Op.Apply(t.Context(), applied); err != nil {
				t.Fatal(err)
			}
			keeper, err := start(c.file)
			if (err != nil) != c.refused {
				t.Fatalf("the start gives %v", err)
			}
			if got := keeper.Applied(); !c.refused && got != c.revision {
				t.Errorf("revision %d is in force, want %d", got, c.revision)
			}
			for _, want := range c.logged {
				if !strings.Contains(log.String(), want) {
					t.Errorf("the log lacks %q: %s", want, log.String())
				}
			}
			newest, _, err := f.Op.Company(t.Context())
			if says := strings.Contains(newest.Meta.Reason, "drops changes of revision 2"); err != nil || says != (c.logged != nil && !c.keep) {
				t.Errorf("the reason in the history is %q, %v", newest.Meta.Reason, err)
			}
			told := log.Count("company_changes_dropped") + log.Count("company_file_conflicts")
			if told != min(len(c.logged), 1) || strings.Contains(log.String(), "hunter2") || strings.Contains(log.String(), "p29") {
				t.Errorf("the log has: %s", log.String())
			}
		})
	}
}

// Another node's start may apply a revision while this one reads the history.
func TestALaterStartIsNotWhatAFileWasEditedFrom(t *testing.T) {
	f := seattest.New(t, time.Minute)
	keeper := roster.New(roster.Deps{Node: "n", Store: f.Conn, Shell: f.Op, Log: new(seattest.Records).Logger()})
	file := func(prompt string) *roster.Document {
		return &roster.Document{Name: "company.yaml", Text: []byte(shopWith(prompt, "Desk"))}
	}
	started := keeper.Start(t.Context(), file("Be brief."))
	seen, _, err := f.Op.Company(t.Context())
	if err := errors.Join(started, err, keeper.Start(t.Context(), file("Be kind."))); err != nil {
		t.Fatal(err)
	}
	if lost, err := roster.LostBy(keeper, t.Context(), file("Be quick."), seen); err != nil || len(lost) > 0 {
		t.Errorf("got %q, %v", lost, err)
	}
}
