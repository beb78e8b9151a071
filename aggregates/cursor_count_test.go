package aggregates_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

func TestWhatACursorKeepsOfACount(t *testing.T) {
	counted := aggregates.Cursor{Exists: true, CursorSnapshot: events.CursorSnapshot{Epoch: 1, Read: 2, Unread: []uint64{5, 9}, Gone: 9}}
	recount := aggregates.SettleMail{Epoch: 1, Counted: true, Unread: []uint64{2, 9, 11}}

	for name, c := range map[string]struct {
		cmd    aggregates.CursorCommand
		unread []uint64
		gone   uint64
	}{
		"a takeover keeps it":       {aggregates.OpenCursor{Epoch: 2}, []uint64{5, 9}, 9},
		"an attempt shortens it":    {aggregates.AttemptMail{Epoch: 1, Seqs: []uint64{5}}, []uint64{9}, 9},
		"a count replaces it":       {recount, []uint64{9, 11}, 0},
		"so does a count of lanes":  {aggregates.AdvanceMail{Epoch: 1, Steps: []aggregates.CursorCommand{recount}}, []uint64{9, 11}, 0},
		"a retirement ends it":      {aggregates.RetireMail{Epoch: 2, Mark: 5}, nil, 0},
		"so does a new MAIL stream": {aggregates.RetireMail{Epoch: 2, Mark: 1, Anew: true}, nil, 0},
	} {
		decided, err := aggregates.DecideCursor("dev", events.Inbox, counted, c.cmd)
		if err != nil || len(decided) != 1 {
			t.Fatalf("%s: %v, %v", name, decided, err)
		}

		_, _, got := decided[0].(events.CursorEvent).Cursor()
		if !slices.Equal(got.Unread, c.unread) || got.Gone != c.gone {
			t.Errorf("%s: the cursor is %+v", name, got)
		}
	}
}
