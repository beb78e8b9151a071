package roster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/roster"
	"github.com/seat-tenure/tenure/seat/seattest"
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
