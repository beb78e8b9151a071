package conversation_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
)

// Whatever the view repeats or skips, a range that take claims has exactly the stream's completions.
func TestDecodedClaimsOnlyWhatItHasWhole(t *testing.T) {
	completes := func(position uint64) bool { return position%3 != 0 }
	rapid.Check(t, func(t *rapid.T) {
		var d conversation.Shortcut
		var viewed uint64
		for range 60 {
			viewed = uint64(max(1, int(viewed)+rapid.SampledFrom([]int{1, 1, 1, 1, 1, 1, 2, 0, -4}).Draw(t, "step")))
			r := events.Recorded{Seq: viewed, Event: events.StreamMarked{}}
			if completes(viewed) {
				r.Event = events.TurnCompleted{}
			}
			conversation.AddTo(&d, r)
			if rapid.IntRange(0, 3).Draw(t, "takes") > 0 {
				continue
			}

			from := rapid.Uint64Range(1, viewed+1).Draw(t, "from")
			until := rapid.Uint64Range(from-1, viewed+2).Draw(t, "until")
			found, upTo := conversation.TakeFrom(&d, from, until)
			var got, want []uint64
			for _, r := range found {
				got = append(got, r.Seq)
			}
			for position := from; position <= upTo; position++ {
				if completes(position) {
					want = append(want, position)
				}
			}
			if upTo > until || !slices.Equal(got, want) {
				t.Fatalf("from %d until %d: got %v up to %d, want %v", from, until, got, upTo, want)
			}
		}
	})
}
