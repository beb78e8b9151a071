package seat

import (
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/projections"
)

// View runs fn on the node's read model at one instant.
type View func(fn func(projections.Reader) error) error

// Sighting reads what a pass needs from the node's read model, and the live
// presences from the log. *Sighting is the product's Fleet.
type Sighting struct {
	View View
	// Presences returns the newest message of both subjects of every presence:
	// a hint that may come from any replica.
	Presences func(ctx context.Context) ([]events.Message, error)
	Subjects  events.Subjects
	Behind    func() bool
	// Converged says whether this node runs the revision of the company that the view has;
	// nil: it always does.
	Converged func() bool
	// Reached returns once the read model has FLEET up to that position.
	Reached func(ctx context.Context, position uint64) error
	// Protocol is this build's; what is lower is older (V1).
	Protocol int

	mu    sync.Mutex // guards what follows
	read  projections.AsOf
	last  Sight // what the view had at read, without presences
	seats roster
}

// Look implements Fleet. What it returns is shared with the next calls: no caller may
// change it.
func (s *Sighting) Look(ctx context.Context) (Sight, error) {
	behind, unread := s.Behind(), s.unread()
	var sight Sight
	err := s.View(func(r projections.Reader) (err error) {
		sight, err = s.look(r)
		return err
	})
	if err != nil {
		return Sight{}, err
	}
	sight.Behind, sight.Unread = behind, unread
	asked := time.Now()
	sight.Presences, err = s.presences(ctx)
	sight.latency = time.Since(asked)
	for i := range sight.Presences {
		// A node below the fleet's level can run no seat. It must get no share.
		// Nor must a removed one, which looks alive for one TTL to each node that starts, or one without its pulse.
		p := &sight.Presences[i]
		p.Ended = sight.ended[p.Owner]
		id := p.Owner.NodeID()
		if level.Reported(p.Facts.Level) < sight.level || sight.removed[id] || sight.revoked[id].Silent == p.Owner {
			p.Facts.Withdrawn = true
		}
	}
	return sight, err
}

func (s *Sighting) unread() bool { return s.Converged != nil && !s.Converged() }

// look reads what the view has of the company and its leases, and nothing while it
// has not moved since the last time.
func (s *Sighting) look(r projections.Reader) (Sight, error) {
	at, err := r.AsOf()
	if err != nil {
		return Sight{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if at.Position != 0 && at.Position == s.read.Position && at.First == s.read.First && at.At.Equal(s.read.At) {
		return s.last, nil
	}
	sight := Sight{Position: at.Position}
	newest, known, err := r.Company()
	if err != nil {
		return Sight{}, err
	}
	sight.CompanyKnown, sight.level = known, newest.Level

	fleet, err := r.Fleet()
	if err != nil {
		return Sight{}, err
	}
	sight.removed = map[string]bool{}
	sight.revoked = map[string]projections.Revocation{}
	sight.ended = map[events.Incarnation]bool{}
	for _, n := range fleet.Nodes {
		sight.Older = appendOlder(sight.Older, s.Protocol, events.NodeLease(n.ID), n.Holder)
		sight.removed[n.ID] = n.Removed != nil
		sight.revoked[n.ID] = n.Revoked
		for _, end := range n.Ends {
			sight.ended[end.Owner] = true
		}
	}

	if err := s.seats.update(r); err != nil {
		return Sight{}, err
	}
	s.seats.tell(&sight, s.Protocol)
	s.read, s.last = at, sight
	return sight, nil
}

// Offer implements Fleet.
func (s *Sighting) Offer(handle string) (Offer, error) {
	o := Offer{Behind: s.Behind(), Unread: s.unread()}
	err := s.View(func(r projections.Reader) error {
		seat, _, err := r.Seat(handle)
		o.Seat, o.Listed = seat.Placement(), seat.Listed()
		return err
	})
	return o, err
}

// OlderNodes implements Fleet.
func (s *Sighting) OlderNodes(ctx context.Context, upTo uint64) (older []Older, err error) {
	if err := s.Reached(ctx, upTo); err != nil {
		return nil, err
	}
	err = s.View(func(r projections.Reader) error {
		older, err = olderNodes(r, s.Protocol)
		return err
	})
	return older, err
}

// OlderLeases lists the presences and then the seats' leases that a view has at a
// lower protocol (V1).
func OlderLeases(r projections.Reader, protocol int) ([]Older, error) {
	older, err := olderNodes(r, protocol)
	if err != nil {
		return nil, err
	}
	err = eachSeat(r, func(seat projections.Seat) {
		older = appendOlder(older, protocol, events.SeatLease(seat.Handle), seat.Holder)
	})
	return older, err
}

func olderNodes(r projections.Reader, protocol int) ([]Older, error) {
	fleet, err := r.Fleet()
	if err != nil {
		return nil, err
	}
	var older []Older
	for _, n := range fleet.Nodes {
		older = appendOlder(older, protocol, events.NodeLease(n.ID), n.Holder)
	}
	return older, nil
}

func appendOlder(to []Older, protocol int, l events.Lease, holder *projections.Holder) []Older {
	if holder == nil || holder.Protocol >= protocol {
		return to
	}
	return append(to, Older{Lease: l, Owner: holder.Owner, Epoch: holder.Epoch, Protocol: holder.Protocol})
}

// eachSeat pages through all seats.
func eachSeat(r projections.Reader, fn func(projections.Seat)) error {
	for after := ""; ; {
		page, err := r.Seats(projections.SeatFilter{}, after, projections.MaxPage)
		if err != nil {
			return err
		}
		for _, seat := range page.Items {
			fn(seat)
			after = seat.Handle
		}
		if !page.More {
			return nil
		}
	}
}

// presences keeps the newest event of each presence that was not released, and
// what the node last said of itself, which is under the tenure's subject.
func (s *Sighting) presences(ctx context.Context) ([]Presence, error) {
	msgs, err := s.Presences(ctx)
	if err != nil {
		return nil, err
	}
	byNode := map[string]*Presence{}
	for _, msg := range msgs { // by sequence: the later event of a family wins
		r, err := events.Decode(s.Subjects, msg)
		if err != nil {
			return nil, err
		}
		now := aggregates.EvolveLease(aggregates.Lease{}, r.Seq, r.Event)
		id, facts := about(r.Event)
		p := byNode[id]
		if p == nil {
			p = &Presence{}
			byNode[id] = p
		}
		p.Owner, p.Last = now.Owner, now.Last
		if now.Status == aggregates.LeaseFree {
			p.Owner = ""
		}
		if facts != nil {
			p.Facts, p.author = *facts, now.Owner
		}
		if claim, ok := r.Event.(events.LeaseClaimed); ok {
			p.Facts.Level = claim.Level
		}
	}
	var out []Presence
	for _, p := range byNode {
		if p.Owner != "" {
			out = append(out, *p)
		}
	}
	return out, nil
}

// about says whose presence the event is of, and what it says of the node.
func about(e events.Event) (id string, facts *events.NodeFacts) {
	switch e := e.(type) {
	case events.LeaseClaimed:
		return e.Lease.ID, e.Node
	case events.NodeReported:
		return e.Lease.ID, &e.Node
	case events.LeaseRenewed:
		return e.Lease.ID, nil
	case events.LeaseReleased:
		return e.Lease.ID, nil
	case events.LeaseFenced:
		return e.Lease.ID, nil
	}
	return "", nil
}
