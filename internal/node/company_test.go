package node_test

import (
	"bytes"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// started is how the start of a node went that was given this document.
func started(t *testing.T, f *seattest.Fleet, id, name string, doc *roster.Document) error {
	t.Helper()
	doc.Text = bytes.Replace(doc.Text, []byte("Acme"), []byte(name), 1)
	n := nodetest.Start(t.Context(), f, id, func(_ *nodetest.Node, g *node.Given) { g.Company = doc })
	for n.Up() == nil {
		select {
		case <-n.Ended():
			return n.Stop()
		case <-time.After(time.Millisecond):
		}
	}
	return n.Stop()
}

// TestStartsOfTwoCompanies proves that of two first nodes that bring two companies one
// wins, whichever it is, and that the other does not start: with exit code 78, and told
// which company is in force, which one its file is for, and what to do. The revision
// says who applied it and why. A document for fleets without a company is passed over.
func TestStartsOfTwoCompanies(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		names, errs := []string{"Production", "Staging"}, make([]error, 2)
		var both sync.WaitGroup
		for i, name := range names {
			both.Go(func() {
				errs[i] = started(t, f, strings.ToLower(name), name, &roster.Document{Name: "other.yaml", Text: fleettest.Echoes(2, "")})
			})
		}
		both.Wait()
		won := 0
		if errs[0] != nil {
			won = 1
		}
		var refused *exitcode.Error
		if err := errs[1-won]; errs[won] != nil || !errors.As(err, &refused) || refused.Code != exitcode.BadConfig {
			t.Fatalf("the starts ended with %v and %v; want one that is refused with %d", errs[0], errs[1], exitcode.BadConfig)
		}
		for _, want := range []string{"other.yaml is for company \"" + names[1-won], "runs company \"" + names[won], "--data-dir", "tenure company apply"} {
			if !strings.Contains(refused.Error(), want) {
				t.Errorf("the refusal does not say %q: %v", want, refused)
			}
		}
		h := boot(t, f, "c", nil, nil)
		r, _, err := h.Shell().Company(t.Context())
		if err != nil || r.Event.(events.CompanyApplied).Revision != 1 || r.Meta.Actor != "start:"+strings.ToLower(names[won]) || !strings.HasSuffix(r.Meta.Reason, "other.yaml") {
			t.Errorf("in force is %+v by %q for %q, %v", r.Event, r.Meta.Actor, r.Meta.Reason, err)
		}
		if err := started(t, f, "d", "Demo", &roster.Document{Name: "the demo company", Text: fleettest.Echoes(1, ""), First: true}); err != nil {
			t.Errorf("a document for a fleet that has no company: %v", err)
		}
	})
}

// TestStartThatRemovesSeats proves that a start names the seats that its file takes from
// the company, and how to have them back.
func TestStartThatRemovesSeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		if err := started(t, f, "a", "Acme", &roster.Document{Name: "company.yaml", Text: fleettest.Echoes(3, "")}); err != nil {
			t.Fatal(err)
		}
		h := boot(t, f, "b", fleettest.Echoes(1, ""), nil)
		if h.logs.Count(`level=WARN msg=company_seats_removed .*revision=2 removed=2 seats="\[s001 s002\]" .*--revision 1`) != 1 {
			t.Error("it does not say which seats it removed")
		}
	})
}

// TestP5ApplyIsActedUponAtOnce proves that a node takes the seats that a revision adds when it
// reads the revision, and not with its next regular pass.
func TestP5ApplyIsActedUponAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const interval = 5 * time.Minute
		f := newFleet(t)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.Config.Seat.SweepInterval = interval })
		awaitShares(t, 2*interval, []*hosted{a}, 1)
		f.Advance(2*interval + interval/2) // half-way between two passes
		a.apply(t, fleettest.Echoes(3, ""))
		awaitShares(t, 5*time.Second, []*hosted{a}, 3)
	})
}
