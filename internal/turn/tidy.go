package turn

import (
	"cmp"
	"context"
	"time"

	"github.com/seat-tenure/tenure/commands"
)

// restFor is how long an inbox has had no turn before it writes down what no next attempt has
// settled, and purges.
const restFor = 900 * time.Millisecond

// tidiness is what a mailbox has left to tidy up.
type tidiness struct {
	purged  uint64
	settled int       // messages since the last purge
	tidyAt  time.Time // zero if nothing was settled since the last try
}

// noteSettled has the mailbox tidied once it has rested.
func (b *mailbox) noteSettled(messages int) {
	b.settled += messages
	b.tidyAt = time.Now().Add(restFor)
}

// noteSettledInLane does not put off the tidying, because lanes may never rest.
func (b *mailbox) noteSettledInLane() {
	b.settled++
	b.tidyAt = cmp.Or(b.tidyAt, time.Now().Add(restFor))
}

// tidy settles in the log what the cursor has settled ahead of it, and purges.
func (b *mailbox) tidy(ctx context.Context) disposition {
	writing, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastFor)
	defer cancel()
	if err := b.worker.Cursors.Settle(writing, b.m, commands.Settlement{}); err != nil {
		if refused(b.log(), err) == ended {
			return ended
		}
		b.tidyAt = time.Now().Add(readAgain)
		return proceed
	}
	if err := b.purge(writing); err != nil && ctx.Err() == nil {
		b.log().Debug(logMailKept, keyErr, err) // tried again with the next settled message
	}
	b.tidyAt = time.Time{}
	return proceed
}

// purge removes settled mail while it is fresh: late and scattered it would
// stall every publish (docs/design/turns.md). Never on another stream's
// sequences.
func (b *mailbox) purge(ctx context.Context) error {
	mark := b.cursor().Watermark()
	if mark <= b.purged {
		b.settled = 0 // a message that keeps failing holds up the purge; once it is settled, all goes at once
		return nil
	}
	err := b.worker.Cursors.Check(ctx, b.m)
	if err == nil {
		err = b.mail.Purge(ctx, b.seat(), b.m.Box, mark)
	}
	if err == nil {
		b.purged, b.settled = mark, 0
	}
	return err
}
