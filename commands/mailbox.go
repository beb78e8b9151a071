package commands

import (
	"sync"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// Mailboxes are those of one seat.
type Mailboxes map[events.Mailbox]*Mailbox

// Mailbox is one of a seat's mailboxes, held by one tenure. Cursors writes its cursor, for one goroutine
// at a time unless it is shared; any may call Cursor meanwhile.
type Mailbox struct {
	Tenure Tenure
	Box    events.Mailbox

	mu     sync.Mutex // held to write cursor, and to read it in Cursor
	cursor aggregates.Cursor
	shared *sharing // nil unless Share was called
}

// Cursor returns the cursor as the tenure last wrote it.
func (m *Mailbox) Cursor() aggregates.Cursor {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cursor
}

// SettleAhead settles these messages without an event; see aggregates.Cursor.
func (m *Mailbox) SettleAhead(seqs ...uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.shared == nil {
		m.cursor = m.cursor.SettledAhead(seqs...)
		return
	}
	for _, seq := range seqs {
		m.shared.ahead[seq] = true
	}
}

func (m *Mailbox) set(c aggregates.Cursor) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cursor = c
}
