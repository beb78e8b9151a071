package audit_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// TestForeignMessagesAreNamed proves that an audit names every message that is no event,
// wherever it stands or stood, judges the rest of the history, and calls it legal. Other
// notes, however many, crowd none of them out.
func TestForeignMessagesAreNamed(t *testing.T) {
	h := ordinary()
	legal := h.check()
	places := map[events.Stream]string{
		events.StreamFleet: fleet.Tenure(dev), events.StreamCursor: "crewlet.cursor.",
		events.StreamWork: fleet.Work("dev", "x"), events.StreamDead: fleet.Dead("dev", "x"),
	}
	const each = 25
	for i := range each {
		for st, subject := range places {
			if st == events.StreamCursor { // it keeps one message per subject
				subject += fmt.Sprintf("dev-%d.inbox", i)
			}
			h.raw(events.Message{Stream: st, Seq: h.seq[st] + 1, Subject: subject, Data: []byte(`{"stream":"CREWLET_MAIL","seq":7}`)})
		}
	}
	r := h.check()
	if !r.OK() || r.ForeignCount != 4*each || r.NoteCount != legal.NoteCount+4*each || r.Tenures != legal.Tenures {
		t.Fatalf("found\n%s", found(r))
	}
	named := map[events.Stream]map[uint64]bool{}
	for _, f := range r.Notes {
		if f.Rule == audit.NoteForeign {
			if named[f.Stream] == nil {
				named[f.Stream] = map[uint64]bool{}
			}
			named[f.Stream][f.Seq] = true
			if !strings.Contains(f.Message, places[f.Stream]) {
				t.Errorf("%s does not name its subject", f)
			}
		}
	}
	for st := range places {
		if len(named[st]) != each {
			t.Errorf("%d messages of %s are named, want %d", len(named[st]), st, each)
		}
	}
}

// TestReplacedForeignMessagesAreNamed proves that one which is gone, since the cursor that
// it had replaced or the record that it kept out was written, is named all the same.
func TestReplacedForeignMessagesAreNamed(t *testing.T) {
	h := newHistory()
	h.put(claimed(dev, 1, alpha))
	h.register("dev")
	h.put(events.CursorOpened{CursorBody: cursorBody("dev", events.Inbox, 1, alpha, 9)})
	again := cursorBody("dev", events.Inbox, 1, alpha, 0)
	again.Foreign = []uint64{100, 101}
	h.put(events.CursorOpened{CursorBody: again})
	h.put(events.CursorSettled{CursorBody: again})
	done := h.put(completed("dev", "e1", 1, alpha))
	h.edit(events.StreamWork, done, func(m *events.Message) { m.Header.Set(events.HeaderForeign, "7") })
	r := h.check()
	if !r.OK() || r.ForeignCount != 3 {
		t.Errorf("found\n%s", found(r))
	}
}

// TestReplacedCursorIsNotLost proves that a mailbox whose cursor a foreign message
// replaced is not taken for one that has none.
func TestReplacedCursorIsNotLost(t *testing.T) {
	h := newHistory()
	h.register("dev")
	for seq := range h.seq[events.StreamCursor] {
		h.edit(events.StreamCursor, seq+1, func(m *events.Message) { m.Header = nil })
	}
	if r := h.check(); !r.OK() || r.ForeignCount != uint64(len(events.Mailboxes)) {
		t.Errorf("found\n%s", found(r))
	}
}

// TestUnreadCursorIsNotLost proves the same of cursors that a newer build wrote: each is one finding.
func TestUnreadCursorIsNotLost(t *testing.T) {
	h := newHistory()
	h.register("dev")
	for seq := range h.seq[events.StreamCursor] {
		h.edit(events.StreamCursor, seq+1, func(m *events.Message) { m.Header.Set(events.HeaderVersion, "2") })
	}
	h.put(claimed(dev, 1, alpha))
	h.put(completed("dev", "x", 1, alpha))
	r := h.check()
	wantRules(t, r, "decode@4", "decode@5", "decode@6")
	if r.NoteCount != 0 {
		t.Errorf("found\n%s", found(r))
	}
}
