package turn

import (
	"context"
	"time"
)

// serial is the mode of a seat that runs one turn at a time. The loop runs each turn itself, and reads no further
// than that turn needs, so it keeps nothing but its mailboxes.
type serial struct{ inbox *inbox }

func (serial) busy() bool { return false }

func (serial) drain(context.Context) {}

func (m serial) observe(s *loopState, now time.Time) {
	main := m.inbox.main
	holder := main.worker.holding(main.seat())
	s.Lanes, s.Start, s.Held = false, time.Time{}, holder != ""
	for i, box := range m.inbox.foreground() {
		box.observed = holder
		s.Boxes[i] = box.state(holder, now)
	}
}

func (m serial) do(ctx context.Context, what verb, box *mailbox) disposition {
	b := m.inbox
	switch what {
	case doDrop:
		b.serveDrop(ctx)
		return proceed
	case doFree:
		return box.free(ctx)
	case doPeek:
		if b.state.Held {
			b.subscribe(ctx, box)
		}
		return box.peek(ctx)
	default: // doWork or doReceive
		found, v := box.fetch(ctx, what == doReceive)
		if v == proceed {
			v = box.process(ctx, found)
			b.state.LastTurn = time.Now()
		}
		return v
	}
}
