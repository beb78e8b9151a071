package commands_test

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestMoreAndLastAreStoredFromLevelFive(t *testing.T) {
	for at, want := range map[int]bool{level.Four: false, level.Five: true} {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, 15*time.Second)
			leveltest.RaiseTo(t, f.Conn, at)
			if err := f.Op.Require(t.Context(), at, "the test"); err != nil {
				t.Fatal(err)
			}

			step := events.ReplyBody{Handle: "dev", Key: "1", EventID: "m", To: "slack:C1"}
			if err := f.Op.RecordReplyStep(t.Context(), events.ReplyPosted{ReplyBody: step, More: true, Last: true}); err != nil {
				t.Fatal(err)
			}

			last, err := broker.FactsOf(f.Conn, events.StreamWork).Last(t.Context(), f.Subjects.ReplySteps(step))
			if err != nil || bytes.Contains(last.Data, []byte(`"more":true`)) != want || bytes.Contains(last.Data, []byte(`"last":true`)) != want {
				t.Errorf("level %d has %s, %v", at, last.Data, err)
			}
		})
	}
}
