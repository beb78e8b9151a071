package model

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
)

// Fleet is the fleet; its nodes and unplaceable seats are read when asked for.
type Fleet struct {
	AsOf      *AsOf
	SeatCount int
	HeldCount int
	LeaseTTL  time.Duration
	Level     int
	Restore   *Restore
}

// Node is a node with a presence.
type Node struct {
	ID          string
	Incarnation string
	State       NodeState
	Roles       []string
	Labels      []*Label
	Protocol    int
	Since       *time.Time
	SeatsHeld   *int

	SeatsWithdrawn  bool
	Posture         *string
	Copies          *int
	CopiesCurrent   *int
	CompanyRevision *int
	Silence         *Silence
	Lapse           *Lapse

	Epoch uint64 // of its presence, by which its expiry is read
	Level int
}

// Seat is a seat, with what reading more of it takes.
type Seat struct {
	Handle    string
	AgentID   string
	Title     *string
	State     SeatState
	Owner     *string
	Epoch     *Epoch
	Since     *time.Time
	Preferred *string
	Asleep    bool
	Paused    bool
	Pause     *Pause
	Handoff   *Saga

	StartError *string // why the last claimant could not start it

	Unproven    *time.Time         // since when, by the log; nil: its teardown does not fail
	UnprovenWhy *string            // what its holder said of that
	Holder      events.Incarnation // "" when no node holds it
	LeaseTTL    time.Duration      // of the tenure in force
	Pulse       uint64             // of the same; see events.LeaseClaimed
	Listed      int                // how many seats the list has that it was read for

	// Cursors reads those of the inboxes of all seats in that list, once. With an error it returns
	// those that are known all the same.
	Cursors func() (map[string]inbox.Cursor, error)
	// Loads asks the holders of all seats in that list, once. It leaves out what is not known.
	Loads func() map[string]*Load
}

// Load returns nil if the seat's load is not known.
func (s *Seat) Load() *Load { return s.Loads()[s.Handle] }

// Inbox returns the cursor of the seat's inbox. A seat without a mailbox had no mail.
func (s *Seat) Inbox() inbox.Cursor {
	cursors, err := s.Cursors()
	c, known := cursors[s.Handle]
	c.Lost = c.Lost || err != nil && !known
	return c
}

// Working tells whether the seat's cursor has an attempt of this tenure that has not ended; nil: it is not
// known. It is a method of the model because gqlgen starts a goroutine for each resolver.
func (s *Seat) Working() (*bool, error) {
	c := s.Inbox()
	if c.Lost {
		return nil, nil
	}
	working := s.Epoch != nil && slices.ContainsFunc(c.Open, func(m events.OpenMail) bool {
		return m.Running && m.RanAt == uint64(*s.Epoch)
	})
	return &working, nil
}
