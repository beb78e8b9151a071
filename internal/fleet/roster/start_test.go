package roster_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestRestartWithAFileThatIsRefusedNow: an upgrade must not keep a node from starting with the file that it ran.
func TestRestartWithAFileThatIsRefusedNow(t *testing.T) {
	doc := &roster.Document{Name: "company.yaml", Text: []byte("company: {name: Acme, budget: {tokens: {day: 500.000}}}\nroles: []\n")}
	f := seattest.New(t, time.Minute)
	var log seattest.Records
	keeper := roster.New(roster.Deps{Store: f.Conn, Shell: f.Op, Log: log.Logger()})
	if err := keeper.Start(t.Context(), doc); err == nil || !strings.Contains(err.Error(), "ambiguous") {
		t.Fatalf("a new file: %v", err)
	}
	packed, digest, err := company.Pack(doc.Text, company.MaxDocument)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Op.Apply(t.Context(), events.CompanyApplied{Name: "Acme", Digest: digest, Document: packed, Level: 2}); err != nil {
		t.Fatal(err)
	}
	if err := keeper.Start(t.Context(), doc); err != nil {
		t.Fatal(err)
	}
	if c, _ := keeper.Current(); c.Budget[0].Limit != 500 || log.Count("company_file_outdated") != 1 {
		t.Errorf("the budget is %v; the log has: %s", c.Budget, log.String())
	}
}

// TestAStartRunsTheRevisionInForce: a start uses what it has parsed of its file only if that is the newest revision.
func TestAStartRunsTheRevisionInForce(t *testing.T) {
	f := seattest.New(t, time.Minute)
	first := "company: {name: Acme}\nroles: [{handle: ada, title: First, runner: {echo: {}}}]\n"
	second := strings.Replace(first, "First", "Second", 1)
	for _, start := range []struct{ name, brings, runs string }{
		{"a new file", first, first},
		{"the file in force", first, first},
		{"a changed file", second, second},
		{"a file that was replaced", first, second},
	} {
		var log seattest.Records
		keeper := roster.New(roster.Deps{Store: f.Conn, Shell: f.Op, Log: log.Logger()})
		if err := keeper.Start(t.Context(), &roster.Document{Name: "company.yaml", Text: []byte(start.brings)}); err != nil {
			t.Fatalf("%s: %v", start.name, err)
		}

		want, err := company.ParseApplied("revision", []byte(start.runs))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := keeper.Current(); !reflect.DeepEqual(got, want) {
			t.Errorf("with %s, the node runs %+v, want %+v", start.name, got, want)
		}
	}
}
