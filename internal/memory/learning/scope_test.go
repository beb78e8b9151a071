package learning_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Customers who write once leave nothing to merge within a scope. The bound holds all the same,
// and summaries across scopes keep only counts.
func TestManyScopesStayBounded(t *testing.T) {
	const customers = 10_200
	m := newMemory()
	for i := range customers {
		e := turn(fmt.Sprint(i), "private words")
		e.Origin.Scope = fmt.Sprint("sender:", i)
		m.write(e)
	}
	m.learn(t)
	rows := m.seat.Rows(m.now)
	if len(rows) > 10_000 || m.turns() != customers {
		t.Errorf("%d rows stand for %d turns", len(rows), m.turns())
	}
	for _, r := range rows {
		if e := r.Event.(events.EpisodeRecorded); e.Summary != nil && (r.Scope() != events.MixedScope || e.Asked != "" || len(e.Summary.Terms) > 0) {
			t.Errorf("summary in scope %q says %q", r.Scope(), r.Text())
		}
	}
}

func TestBusyScopeEvictsOnlyItsOwnNotes(t *testing.T) {
	m := newMemory()
	for i := range 1100 {
		n, s := note(fmt.Sprint(i), time.Time{}), skill(fmt.Sprint(i))
		n.Origin.Scope, s.Origin.Scope = fmt.Sprint("sender:", min(i, 1)), fmt.Sprint("sender:", i)
		m.write(n)
		m.write(s)
	}
	m.learn(t)
	notes := func(scope string) int {
		return len(m.seat.In(knowledge.Scope{Name: scope}).Rows(m.now, events.KindNote))
	}
	if quiet, busy, skills := notes("sender:0"), notes("sender:1"), len(m.seat.Rows(m.now, events.KindSkill)); quiet != 1 || busy > 500 || skills > 1000 {
		t.Errorf("left: %d notes of the quiet sender, %d of the busy one, %d skills", quiet, busy, skills)
	}
}
