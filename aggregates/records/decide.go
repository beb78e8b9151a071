package records

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	maxRecords   = 100_000
	maxTotalText = 128 << 20
	keptOps      = 32
	noteOverhead = 64 // bytes that a note's time and framing take
)

// Record is one version of a record. The zero value stands for one that never existed.
type Record = events.EstateRecord

// Key identifies a record.
type Key struct {
	Kind string `json:"kind"`
	ID   string `json:"id"`
}

func (k Key) String() string { return k.Kind + " " + k.ID }

// KeyOf returns the key of r.
func KeyOf(r Record) Key { return Key{r.Kind, r.ID} }

// Exists reports whether r was created and is not deleted.
func Exists(r Record) bool { return r.Version > 0 && !r.Deleted }

// Unclosed reports whether a task still blocks those that need it.
func Unclosed(r Record) bool { return r.Task.State == Open || r.Task.State == Doing }

// UnknownSeat returns the refusal for an owner that the company lacks.
func UnknownSeat(handle string) error {
	return errcode.New(errcode.UnknownSeat, "the company has no seat %q", handle)
}

// Situation is what a decision depends on besides the record and the request.
type Situation struct {
	Now        time.Time
	Generation uint64
	Head       uint64   // of ESTATE
	Blocking   []string // needs of the task that are not closed
	Missing    []string // needs of the task that do not exist
	NoSuchSeat bool     // the company lacks the requested owner
	Reader     string   // a role that has the path among its documents
	Totals
	History, MaxSize int64 // bytes of ESTATE, and the limit for it and the files
}

// Decide returns the record after a valid write request. changed is false if the write has already happened.
func Decide(r Record, q Request, s Situation) (next Record, changed bool, err error) {
	repeated := q.Op == r.CreateOp || q.Op == r.Task.ClaimOp || slices.Contains(r.Ops, q.Op)
	creates := q.Method == Add || q.Method == Put && q.Version == 0
	switch {
	case repeated && r.Deleted && q.Method != Delete:
		return r, false, errcode.New(errcode.UnknownRecord, "%s was deleted by %s", q.Key(), r.By)
	case repeated && (q.Method != Claim || claimOf(r) == claim{q.Op, *q.Owner}):
		return r, false, nil
	case repeated && Unclosed(r) && r.Task.Owner != *q.Owner:
		return r, false, claimLapsed(r.ID, r.Task.Owner)
	case !Exists(r) && !creates:
		return r, false, errcode.New(errcode.UnknownRecord, "there is no %s", q.Key())
	case s.NoSuchSeat:
		return r, false, UnknownSeat(*q.Owner)
	case q.Method == Claim && !q.Picked && r.Task.State == Doing && r.Task.Owner == *q.Owner:
		return r, false, nil
	}
	if next, err = apply(r, q, s); err == nil {
		err = checkRoom(r, q, s)
	}
	if err != nil {
		return r, false, err
	}
	if creates {
		next.CreateOp = q.Op
	} else {
		next.Ops = slices.Concat(r.Ops[max(0, len(r.Ops)-keptOps+1):], []string{q.Op})
	}
	// Versions go on after a deletion, so that a write based on the deleted record cannot replace its successor.
	next.Kind, next.ID, next.Version = q.Key().Kind, q.Key().ID, r.Version+1
	next.Generation, next.By, next.At = s.Generation, q.By, s.Now
	return next, true, nil
}

func apply(r Record, q Request, s Situation) (Record, error) {
	switch q.Method {
	case Add:
		if len(s.Missing) > 0 {
			return r, errcode.New(errcode.UnknownRecord, "needs: there is no task %s", strings.Join(s.Missing, ", "))
		}
		r.Task = events.TaskFields{State: Open, Priority: defaultPriority, Needs: distinct(q.Needs), Order: s.Generation<<40 + s.Head}
		return edit(r, q, s.Now)
	case Update:
		if err := checkUpdate(r, q); err != nil {
			return r, err
		}
		return edit(r, q, s.Now)
	case Claim:
		err := checkClaim(r, q, s.Blocking)
		r.Task.State, r.Task.Owner, r.Task.ClaimOp, r.Task.Baggage = Doing, *q.Owner, q.Op, nil // a reminder starts a chain
		return r, err
	case Put:
		if err := checkDocuments(q, s); err != nil {
			return r, err
		}
		if Exists(r) && q.Version != r.Version {
			return r, stale(r)
		}
		r.Deleted, r.Text, r.Object, r.Size, r.SHA256 = false, string(valueOr(q.Text, "")), q.Object, q.Size, q.SHA256
		r.Origin = originAfter(r, q)
		return r, nil
	case Delete:
		if err := checkRemoval(r, q); err != nil {
			return r, err
		}
		return Record{Deleted: true, CreateOp: r.CreateOp}, nil
	default:
		return r, Invalid("method", "%q is not a write", q.Method)
	}
}

func stale(r Record) error {
	return errcode.New(errcode.StaleVersion, "%s is at version %d, written by %s; read it, and pass that version with your change", KeyOf(r), r.Version, r.By)
}

func closed(r Record) error {
	return errcode.New(errcode.TaskClosed, "%s is %s, which is final; you can still add a note", KeyOf(r), r.Task.State)
}

func taken(r Record) error {
	return errcode.New(errcode.TaskTaken, "%s belongs to %s; you can still add a note", KeyOf(r), r.Task.Owner)
}

// claim is an operation that made a task a seat's.
type claim struct{ op, seat string }

// claimOf returns the claim that still holds the task, or under which its owner closed it. It is zero if there is none.
// Earlier builds kept ClaimOp when the task changed hands, so it counts only together with the owner.
func claimOf(r Record) claim {
	if r.Task.ClaimOp == "" || r.Task.State == Open {
		return claim{}
	}
	return claim{r.Task.ClaimOp, r.Task.Owner}
}

// claimLapsed returns the refusal for a repeated claim of a task that has since been reopened or handed over.
func claimLapsed(id, owner string) error {
	return errcode.New(errcode.TaskTaken, "task %s is no longer yours: since this call claimed it, it has passed to %s; do not work on it", id, cmp.Or(owner, "nobody"))
}

// OwnClaim returns the result of a claim without an id, less a task that is not the claimant's. A repeated claim reads
// the task that it got before, which may just have changed hands.
func OwnClaim(q Request, res Result) Result {
	if res.Task != nil && valueOr(res.Task.Owner, "") != *q.Owner {
		res.Task = nil
	}

	return res
}

// checkClaim says why a new claim cannot take the task.
func checkClaim(r Record, q Request, blocking []string) error {
	switch t := r.Task; {
	case !Unclosed(r):
		return closed(r)
	case t.State == Doing || t.Owner != "" && t.Owner != *q.Owner:
		return taken(r)
	case len(blocking) > 0:
		return errcode.New(errcode.TaskBlocked, "%s waits for %s", KeyOf(r), strings.Join(blocking, ", "))
	case q.Label != "" && !slices.Contains(t.Labels, q.Label):
		return errcode.New(errcode.UnknownRecord, "there is no %s with the label %s", KeyOf(r), q.Label)
	}
	return nil
}

func checkUpdate(r Record, q Request) error {
	switch owner := r.Task.Owner; {
	case q.edits() && !Unclosed(r):
		return closed(r)
	case q.edits() && owner != "" && q.By != BySeat(owner) && !strings.HasPrefix(q.By, ByPerson("")):
		return taken(r)
	case q.Version != 0 && q.Version != r.Version:
		return stale(r)
	}
	return nil
}

func edit(r Record, q Request, now time.Time) (Record, error) {
	t := &r.Task
	r.Text = string(valueOr(q.Text, LongText(r.Text)))
	t.Title, t.Priority = valueOr(q.Title, t.Title), valueOr(q.Priority, t.Priority)
	if q.Labels != nil {
		t.Labels = distinct(q.Labels)
	}
	if q.State == Open {
		t.Owner = ""
	}
	if owner := valueOr(q.Owner, t.Owner); owner != t.Owner {
		t.State, t.Owner, t.Assigned, t.Baggage = Open, owner, r.Version+1, q.Baggage
	}
	if t.State = cmp.Or(q.State, t.State); t.State == Open || q.State != "" && q.By != BySeat(t.Owner) {
		t.ClaimOp = "" // a turn that runs again must not get the task back
	}
	argument := "text"
	if q.Note != nil {
		argument, t.Notes = "note", slices.Concat(t.Notes, []events.TaskNote{{By: q.By, At: now, Text: string(*q.Note)}})
	}
	if size := textSize(r); size > MaxText {
		return r, Invalid(argument, "the task with its notes would have %d bytes, and the limit is %d (64 KiB); write a page instead", size, MaxText)
	}
	return r, nil
}

func textSize(r Record) int64 {
	size := len(r.Text)
	for _, n := range r.Task.Notes {
		size += len(n.Text) + len(n.By) + noteOverhead
	}
	return int64(size)
}

func distinct(values []string) (unique []string) {
	for _, v := range values {
		if !slices.Contains(unique, v) {
			unique = append(unique, v)
		}
	}
	return unique
}

// checkRoom lets work finish and people clean up when the estate is full.
func checkRoom(r Record, q Request, s Situation) error {
	const meanwhile = "; until then only deletions and changes of state without a note pass"
	switch size := s.History + s.Files + q.Size - r.Size; {
	case q.Method == Claim, q.Method == Delete, q.Method == Update && !q.editsContent() && q.Note == nil:
	case size > s.MaxSize:
		return errcode.New(errcode.EstateFull, "history and files need %d bytes, and estate.max_size is %d: raise it, shorten retention.versions or delete records"+meanwhile, size, s.MaxSize)
	case s.Records > maxRecords || s.Records == maxRecords && !Exists(r):
		return errcode.New(errcode.EstateFull, "the estate has reached its limit of %d records: delete some"+meanwhile, maxRecords)
	case s.Text > maxTotalText:
		return errcode.New(errcode.EstateFull, "tasks and pages have reached their limit of %d MiB of text: delete some"+meanwhile, maxTotalText>>20)
	}
	return nil
}

// DueMail returns the id of the mail that a task's owner should get, or "", and the record that says it was sent.
// A task that has been doing since remindBefore is due for a reminder.
func DueMail(r Record, ready bool, remindBefore time.Time) (id string, told Record) {
	switch t := &r.Task; {
	case t.Owner == "":
	case ready && t.Told != t.Assigned:
		t.Told = t.Assigned
		id = fmt.Sprint(r.ID, ".assigned.", t.Assigned)
	case t.State == Doing && t.Reminded != r.Version && !r.At.After(remindBefore):
		t.Reminded = r.Version
		id = fmt.Sprint(r.ID, ".reminder.", r.Version)
	}
	return id, r
}
