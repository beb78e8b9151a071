package learning_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/memory/learning"
)

// TestRecurringWork: a skill may help with work that came three times in a week and took many tools each
// time. It is proposed until there is one, and not again once that is forgotten.
func TestRecurringWork(t *testing.T) {
	t.Parallel()
	tools := []string{"browse", "build", "fetch", "send", "test"}
	m := newMemory()
	does := func(work, asked string, tools []string, skills ...string) {
		e := turn(work, asked, work)
		e.Tools, e.Skills = tools, skills
		m.write(e)
		m.now = m.now.Add(time.Hour)
	}
	finds := func(what string, want ...int) {
		t.Helper()
		var got []int
		for _, turns := range learning.Recurring(m.seat, m.now) {
			got = append(got, len(turns))
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: it finds work that came %v times, want %v", what, got, want)
		}
	}
	for i := range 3 {
		does(fmt.Sprint("few tools ", i), "publish the weekly release notes", tools[:4])
		does(fmt.Sprint("with a skill ", i), "publish the weekly release notes", tools, "release")
	}
	does("a", "publish the weekly release notes", tools)
	does("b", "publish the weekly release notes", tools)
	does("other", "translate the manual into French", tools)
	finds("twice")
	does("c", "publish the weekly release notes please", tools)
	finds("three times", 3)
	drafted := skill("release notes")
	drafted.Origin = events.Origin{By: events.ByReflection, From: []events.RowID{events.NewRowID(events.KindEpisode, "b")}, Trust: events.TrustOwn}
	if learning.Drafted(m.seat, m.now) {
		t.Error("there is no draft")
	}
	m.write(drafted)
	finds("with a draft")
	if !learning.Drafted(m.seat, m.now) || learning.Drafted(m.seat, m.now.Add(day)) {
		t.Error("one skill a day is drafted")
	}
	m.seq++
	m.seat.Apply(events.Recorded{Stream: events.StreamMemories, Seq: m.seq, Meta: events.Meta{Time: m.now}, Event: events.RowForgotten{RowBody: row("release notes"), Kind: events.KindSkill, Why: "wrong"}})
	finds("forgotten")
	for i := range 3 {
		does(fmt.Sprint("again ", i), "publish the weekly release notes", tools)
	}
	finds("again", 6)
	m.now = m.now.Add(7 * day)
	finds("long ago")
}
