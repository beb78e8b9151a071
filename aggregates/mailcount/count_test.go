package mailcount_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/mailcount"
)

var start = time.Unix(1000, 0)

func TestOnlyAHolderThatIsBehindWrites(t *testing.T) {
	for read, want := range map[uint64]bool{4: true, 7: false} {
		var c mailcount.Count
		c.Heard(7, 4)
		due := c.Plan(4, mailcount.Stored{}, false, start)
		if due != start.Add(mailcount.Every) {
			t.Fatalf("the count is due at %v", due)
		}

		c.Heard(9, 7) // it has not waited for a second yet
		if next, write := c.Decide(read, mailcount.Stored{}, due); write != want {
			t.Errorf("a holder that has read up to %d writes %+v: %v", read, next, write)
		}
	}
}

func TestAStoredCountNeedsNoOther(t *testing.T) {
	var c mailcount.Count
	for seq := range uint64(2 * mailcount.MaxStored) {
		c.Found(seq + 1)
	}

	stored, write := c.Decide(0, mailcount.Stored{}, c.Plan(0, mailcount.Stored{}, false, start))
	if !write || len(stored.Unread) != mailcount.MaxStored {
		t.Fatalf("it stores %d positions: %v", len(stored.Unread), write)
	}
	if due := c.Plan(0, stored, true, start); !due.IsZero() {
		t.Errorf("another count is due at %v", due)
	}
}

func TestALostWakeUpLeavesTheRestToBeListed(t *testing.T) {
	var c mailcount.Count
	c.Pass(4)
	c.Heard(7, 4)
	c.Heard(7, 4)
	c.Heard(12, 9)
	if got := c.Between(4, 0); c.Through() != 7 || !slices.Equal(got, []uint64{7, 12}) {
		t.Errorf("it knows %v, and all mail up to %d", got, c.Through())
	}
}

func TestEachMailIsGoneInItsOwnTime(t *testing.T) {
	var c mailcount.Count
	c.Miss(9, start)
	c.Miss(7, start.Add(time.Second))
	c.Miss(9, start.Add(time.Second))
	if got := c.Gone(start.Add(mailcount.GoneAfter)); !slices.Equal(got, []uint64{9}) {
		t.Errorf("%v are gone", got)
	}
}
