package knowledge_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Putting off the encoding of turns changes nothing of what an opening has.
func TestTurnsThatAreNotSizedFillAnOpeningAlike(t *testing.T) {
	if fields := reflect.TypeFor[knowledge.TurnSaid]().NumField(); fields != 8 {
		t.Fatalf("TurnSaid has %d fields now: count the new ones in worstSize, and fill them here", fields)
	}

	text := rapid.Custom(func(t *rapid.T) string {
		return strings.Repeat(rapid.SampledFrom([]string{"a", "<", "\x00", "\xff", "é"}).Draw(t, "letter"), rapid.IntRange(0, 300).Draw(t, "letters"))
	})
	at := time.Date(2026, 1, 2, 3, 4, 5, 123456789, time.FixedZone("", 3600))
	rapid.Check(t, func(t *rapid.T) {
		room := rapid.IntRange(0, knowledge.MaxOpening).Draw(t, "room")
		quick := knowledge.NewFilling(room)
		exact := knowledge.NewFilling(room)
		for range 20 {
			turn := knowledge.TurnSaid{
				ID: events.RowID("e" + text.Draw(t, "id")), At: at, People: rapid.SliceOfN(text, 0, 3).Draw(t, "people"), Weak: true,
				Asked: text.Draw(t, "asked"), Answered: text.Draw(t, "answered"), Account: text.Draw(t, "account"), Outcome: events.OutcomeDone,
			}
			quick.AddTurn(turn)
			exact.AddSized(turn)

			note := knowledge.Said{Text: text.Draw(t, "note")}
			quick.AddNote(note)
			exact.AddNote(note)
		}
		if !reflect.DeepEqual(quick.Opening, exact.Opening) || !reflect.DeepEqual(quick.Shown(), exact.Shown()) {
			t.Fatalf("it has %d turns and leaves out %d rows, want %d and %d", len(quick.Episodes), quick.LeftOut, len(exact.Episodes), exact.LeftOut)
		}
	})
}
