package audit_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// row has that tenure of dev write a row.
func (h *history) row(epoch uint64, owner events.Incarnation, e events.Event) uint64 {
	return h.write(events.StreamMemories, tenureKey{"dev", epoch}, owner, e)
}

func rowOf(of string) events.RowBody {
	return events.RowBody{Handle: "dev", Key: events.RowKey(of), Origin: events.Origin{By: events.ByTurn, WorkKey: of, Trust: events.TrustOwn}}
}

func person(fact string) events.PersonLearned {
	return events.PersonLearned{RowBody: rowOf("ada"), Person: "ada", Known: []events.KnownFact{{Text: fact, Origin: rowOf("ada").Origin}}}
}

func note(text string) events.NoteKept { return events.NoteKept{RowBody: rowOf(text), Text: text} }

func episode(work string) events.EpisodeRecorded {
	return events.EpisodeRecorded{RowBody: rowOf(work), Outcome: events.OutcomeDone}
}

func forgotten(text string) events.RowForgotten {
	return events.RowForgotten{RowBody: rowOf(text), Kind: events.KindNote, Why: "wrong"}
}

func summary(members string) events.EpisodeRecorded {
	e := episode("summary/" + members)
	e.Summary = &events.EpisodeSummary{Turns: 3, Members: members}
	return e
}

// twoHolders is a history in which alpha had dev's memory, and beta took it over.
func twoHolders(h *history) {
	h.put(claimed(dev, 1, alpha))
	h.put(released(dev, 1, alpha))
	h.put(claimed(dev, 2, beta))
	h.put(events.MemoryOpened{Handle: "dev", Epoch: 1, Owner: alpha})
	h.row(1, alpha, person("likes tea"))
	h.put(events.MemoryOpened{Handle: "dev", Epoch: 2, Owner: beta})
}

// TestMemoryViolations: a row that its writer had no right to is found, where it stands.
func TestMemoryViolations(t *testing.T) {
	inMemories := func(build func(h *history) uint64) illegal {
		return illegal{audit.RuleMemory, func(h *history) (events.Stream, uint64) {
			twoHolders(h)
			return events.StreamMemories, build(h)
		}}
	}
	for name, c := range map[string]illegal{
		"a person changed by a former holder":     inMemories(func(h *history) uint64 { return h.row(1, alpha, person("is rude")) }),
		"a note forgotten by a former holder":     inMemories(func(h *history) uint64 { return h.row(1, alpha, forgotten("x")) }),
		"turns merged by a former holder":         inMemories(func(h *history) uint64 { return h.row(1, alpha, summary("x")) }),
		"rows dropped by a former holder":         inMemories(func(h *history) uint64 { return h.row(1, alpha, events.MemoryTrimmed{Handle: "dev"}) }),
		"a memory taken back by a former holder":  inMemories(func(h *history) uint64 { return h.put(events.MemoryOpened{Handle: "dev", Epoch: 1, Owner: alpha}) }),
		"a note on no tenure":                     inMemories(func(h *history) uint64 { return h.row(7, alpha, note("x")) }),
		"a turn on the tenure of another":         inMemories(func(h *history) uint64 { return h.row(1, beta, episode("x")) }),
		"a memory taken over on another's tenure": inMemories(func(h *history) uint64 { return h.put(events.MemoryOpened{Handle: "dev", Epoch: 2, Owner: alpha}) }),
		"a person changed without a takeover": inMemories(func(h *history) uint64 {
			h.put(released(dev, 2, beta))
			h.put(claimed(dev, 3, alpha))
			seq := h.row(3, alpha, person("is rude"))
			h.row(3, alpha, person("is kind")) // told with the first
			return seq
		}),
	} {
		t.Run(strings.ReplaceAll(name, " ", "_"), func(t *testing.T) { c.found(t) })
	}
}

// TestMemoryThatCannotBeProven: the log drops the oldest takeovers, and rows that rest on them are no
// violation.
func TestMemoryThatCannotBeProven(t *testing.T) {
	h := newHistory()
	twoHolders(h)
	first := h.messages[events.StreamMemories][0].Seq
	for range events.RowVersions - 1 {
		h.put(events.MemoryOpened{Handle: "dev", Epoch: 2, Owner: beta}) // after doubt about a change
	}
	if r := h.check(); !r.OK() || r.NoteCount > 0 {
		t.Errorf("of a whole history: %s", found(r))
	}
	h.purge(events.StreamMemories, first)
	r := h.check()
	if !r.OK() || len(r.Notes) != 1 || r.Notes[0].Rule != audit.NoteEvidence || r.Notes[0].Seq != 2 {
		t.Errorf("without a takeover that the log drops: %s", found(r))
	}
	h.purge(events.StreamMemories, 3)
	if r := h.check(); r.ViolationCount != 1 || r.Violations[0].Seq != 2 {
		t.Errorf("without one that it keeps: %s", found(r))
	}
}

// TestMemoryTamperedExport: a change that is given to the tenure of another is found, though the file
// was chained anew.
func TestMemoryTamperedExport(t *testing.T) {
	h := newHistory()
	twoHolders(h)
	h.row(2, beta, person("likes coffee"))
	if r := h.check(); !r.OK() {
		t.Fatal(found(r))
	}
	file := h.export()
	if r := must(audit.Check(bytes.NewReader(bytes.Replace(file, []byte("likes coffee"), []byte("likes cocoa!"), 1)))); r.OK() || r.Violations[0].Rule != audit.RuleChain {
		t.Errorf("a fact that was altered: %s", found(r))
	}
	h.edit(events.StreamMemories, 4, func(m *events.Message) {
		m.Header.Set(events.HeaderEpoch, "1")
		m.Header.Set(events.HeaderSource, string(alpha))
		m.Header.Set(events.HeaderFleetSeq, "1")
	})
	r := h.check()
	if want := "MEMORIES sequence 4: seat:dev: [memory] epoch 1 of " + string(alpha) + " changed person-"; !strings.Contains(found(r), want) || !strings.Contains(found(r), "so find out who did") {
		t.Errorf("want %q in %s", want, found(r))
	}
}

// TestMemoryWithoutATakeover: changes that rest on no takeover at all are reported, and end no audit.
func TestMemoryWithoutATakeover(t *testing.T) {
	t.Parallel()
	h := newHistory()
	h.put(claimed(dev, 1, alpha))
	h.row(0, alpha, person("is rude"))
	if r := h.check(); r.ViolationCount != 1 || r.Violations[0].Rule != audit.RuleMemory {
		t.Errorf("on no tenure: %s", found(r))
	}

	h = newHistory()
	twoHolders(h)
	h.put(released(dev, 2, beta))
	h.put(claimed(dev, 3, alpha))
	unread := h.put(events.MemoryOpened{Handle: "dev", Epoch: 3, Owner: alpha})
	h.edit(events.StreamMemories, unread, func(m *events.Message) { m.Data = []byte("{}") })
	h.row(3, alpha, person("is kind"))
	back := h.put(events.MemoryOpened{Handle: "dev", Epoch: 2, Owner: beta})
	h.row(3, alpha, person("is rude"))
	if r := h.check(); r.ViolationCount != 2 || r.Violations[1].Seq != back {
		t.Errorf("with a takeover that cannot be read: %s", found(r))
	}
}
