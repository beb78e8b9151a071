package sandbox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// ReserveFor is how long a reserved slot waits for its launch to start.
const ReserveFor = 30 * time.Second

var (
	errNotRecorded = errors.New("the job's record no longer has this launch")
	errRestarted   = errors.New("the node has restarted since it reserved the slot")
)

// A Machine is the Provider of one node's own sandboxes; *Local is one.
type Machine interface {
	Provider
	// Running lists the launches whose commands run, also those from before a restart of the node.
	Running(ctx context.Context) ([]Ref, error)
	// Read returns a part of a launch's file.
	Read(ctx context.Context, ref Ref, file File, offset int64) (Chunk, error)
}

// A Host offers a Machine to the fleet. It counts the slots of placed sandboxes, and refuses late starts.
//
// Slots only limit load: a recorded start is never refused for room. A launch has a slot from its reservation until its
// command has ended.
type Host struct {
	Machine
	Self  events.Incarnation
	Total int // slots
	// Check returns what the node lacks for such a sandbox, or nil.
	Check func(ctx context.Context, handle string, spec events.SandboxSpec) error
	// Recorded reports whether a launch is still the one that its job runs, as the event log's leader has it.
	Recorded func(context.Context, Ref) (bool, error)

	locks locks

	mu       sync.Mutex             // held while slots are counted, so that none is missed between its reservation and its command
	reserved map[string]reservation // by sandbox id
}

type reservation struct {
	Occupant
	until time.Time // zero while the launch is starting
}

// An Occupant is a job that has a slot.
type Occupant struct {
	Seat string `json:"seat"`
	Job  string `json:"job"`
}

// Slots is the room that a node has for placed sandboxes.
type Slots struct {
	Total int        `json:"total"`
	Taken []Occupant `json:"taken,omitempty"` // may be more than Total
}

// Free returns how many more sandboxes the node takes.
func (s Slots) Free() int { return max(0, s.Total-len(s.Taken)) }

// A Grant is a node's answer to a request for a slot. It is zero if all slots are in use.
type Grant struct {
	By    events.Incarnation `json:"by,omitempty"`    // that has reserved the slot
	Lacks string             `json:"lacks,omitempty"` // why the node cannot run the sandbox
}

// Slots returns the node's slots.
func (h *Host) Slots(ctx context.Context) (Slots, error) {
	h.mu.Lock()
	defer h.mu.Unlock()

	taken, err := h.taken(ctx)
	byJob := func(a, b Occupant) int { return cmp.Compare(a.Job, b.Job) }

	return Slots{Total: h.Total, Taken: slices.SortedFunc(maps.Values(taken), byJob)}, err
}

// taken returns who has a slot, by sandbox id. The caller holds mu.
func (h *Host) taken(ctx context.Context) (map[string]Occupant, error) {
	maps.DeleteFunc(h.reserved, func(_ string, r reservation) bool { return !r.until.IsZero() && !time.Now().Before(r.until) })
	taken := map[string]Occupant{}
	for id, r := range h.reserved {
		taken[id] = r.Occupant
	}

	running, err := h.Running(ctx)
	for _, ref := range running {
		if ref.Spec.Placement != nil {
			taken[ref.ID] = Occupant{ref.Seat, ref.Job}
		}
	}

	return taken, err
}

// Reserve keeps a slot for a sandbox, for ReserveFor. It replaces the job's earlier reservation.
func (h *Host) Reserve(ctx context.Context, ref Ref) (Grant, error) {
	if lacks := h.Check(ctx, ref.Seat, ref.Spec); lacks != nil {
		return Grant{Lacks: prefix(lacks.Error(), maxWhy)}, context.Cause(ctx)
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	maps.DeleteFunc(h.reserved, func(_ string, r reservation) bool { return r.Job == ref.Job && !r.until.IsZero() })
	taken, err := h.taken(ctx)
	delete(taken, ref.ID)
	if err != nil || len(taken) >= h.Total {
		return Grant{}, err
	}

	h.keep(ref, time.Now().Add(ReserveFor))

	return Grant{By: h.Self}, nil
}

// keep reserves a slot. The caller holds mu.
func (h *Host) keep(ref Ref, until time.Time) {
	if h.reserved == nil {
		h.reserved = map[string]reservation{}
	}
	h.reserved[ref.ID] = reservation{Occupant{ref.Seat, ref.Job}, until}
}

func (h *Host) release(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.reserved, id)
}

// Start implements Provider. The machine recognizes a repeated start only while it has the sandbox. So the record is read
// first, under the lock that Stop takes. A refusal is not a StartError, because the launch may have run.
func (h *Host) Start(ctx context.Context, ref Ref, in Input) error {
	if in.Host != "" && in.Host != h.Self { // it may have lost its disk
		return errRestarted
	}

	unlock, err := h.locks.lock(ctx, ref.ID)
	if err != nil {
		return err
	}
	defer unlock()

	mayBeLate := ref.Spec.Placement != nil || ref.Launch > 1 // other starts do not cross the network
	if mayBeLate {
		if recorded, err := h.Recorded(ctx, ref); err != nil || !recorded {
			return cmp.Or(err, errNotRecorded)
		}
	}

	if ref.Spec.Placement != nil {
		h.mu.Lock()
		h.keep(ref, time.Time{})
		h.mu.Unlock()
		defer h.release(ref.ID)
	}

	return h.Machine.Start(ctx, ref, in)
}

// Poll implements Provider. It waits while the launch is starting, so that it does not report the launch as missing.
func (h *Host) Poll(ctx context.Context, ref Ref, ttl time.Duration) (Status, error) {
	waiting, cancel := context.WithTimeout(ctx, keeperTimeout)
	defer cancel()
	unlock, err := h.locks.lock(waiting, ref.ID)
	if err != nil {
		return Status{}, err
	}
	defer unlock()

	if ref.Spec.Checkpoint == 0 || ttl == 0 {
		return h.Machine.Poll(ctx, ref, ttl)
	}

	// A poll with a TTL admits the model proxy, and may be handled after a quick retry has replaced the launch. The deadline also
	// covers a freeze of this node between the check and the poll.
	if recorded, err := h.Recorded(waiting, ref); err != nil || !recorded {
		ttl = 0
	}

	return h.Machine.Poll(waiting, ref, ttl)
}

// Stop implements Provider.
func (h *Host) Stop(ctx context.Context, ref Ref) error {
	unlock, err := h.locks.lock(ctx, ref.ID)
	if err != nil {
		return err
	}
	defer unlock()

	h.release(ref.ID)

	return h.Machine.Stop(ctx, ref)
}
