package broker

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
)

func (m *Memory) restoration() Restoration {
	m.hub.mu.Lock()
	defer m.hub.mu.Unlock()
	return m.hub.restored
}

// Load is the twin of Restorer.Load. No node may use the broker yet.
func (m *Memory) Load(_ context.Context, r Restoration, st events.Stream, createdAt time.Time, fill func(add func(events.Message) error) error) error {
	m.hub.mu.Lock()
	defer m.hub.mu.Unlock()
	l := newMemoryLog(m.hub.streams[st].settings, m.hub.wall)
	l.createdAt, m.hub.streams[st], m.hub.restored = createdAt, l, r
	delete(m.hub.absent, st)
	return fill(func(msg events.Message) error {
		if msg.Seq <= l.last {
			return refuse("%s sequence %d is out of order", st, msg.Seq)
		}
		if kept := l.bySubject[msg.Subject]; int64(len(kept)) == l.perSubj {
			l.remove(kept[0])
		}
		l.insert(msg)
		l.last = msg.Seq
		return nil
	})
}

func (*Memory) lossAccepted() bool { return false }
