package evidence

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
)

// Unknown is the outcome of a call without a conclusion. Such a call may have been made.
const Unknown = "UNKNOWN"

// outcomes are spelled as in the API. The first is the zero value of progress.outcome.
var outcomes = []string{Unknown, "MADE", "FAILED", "REFUSED"}

// A Call is an attestation with its conclusion. Its JSON uses the API's names and types.
type Call struct {
	Chapter   string             `json:"chapter"`         // the oldest that has it
	Position  uint64             `json:"position,string"` // of the attestation in FLEET
	Run       string             `json:"run"`
	Number    int                `json:"number"`
	Tool      string             `json:"tool"`
	Outcome   string             `json:"outcome"`
	Arguments json.RawMessage    `json:"arguments"` // those that the company keeps
	Began     time.Time          `json:"began"`     // by the broker's clock, like Ended and the tenures
	Ended     *time.Time         `json:"ended"`
	Epoch     uint64             `json:"epoch,string"`
	Owner     events.Incarnation `json:"owner"`
	Revision  uint64             `json:"revision"`
	WorkKey   string             `json:"workKey"`
	Approval  *Approval          `json:"approval"`
	Version   *string            `json:"version"` // of the program or service that asked for it

	// A node's list has these keys too. They are always null, because an archive does not keep them.
	Why      any `json:"why"`
	Result   any `json:"result"`
	EventIDs any `json:"eventIds"`
	Node     any `json:"node"`
}

// An Approval is the decision that allowed a call. What was not recorded is nil.
type Approval struct {
	Job      string     `json:"job"`
	By       string     `json:"by"`
	At       *time.Time `json:"at"`
	Revision *uint64    `json:"revision"`
	Access   *string    `json:"access"`
	Changed  bool       `json:"changed"`
}

// A CallQuery chooses among the calls of one seat.
type CallQuery struct {
	Seat    string
	Since   *time.Time // the earliest beginning; nil for any
	Until   *time.Time // the first that is too late; nil for none
	Outcome string     // "" for any
	Limit   int        // above zero
}

func (q CallQuery) includes(t time.Time) bool {
	return (q.Since == nil || !t.Before(*q.Since)) && (q.Until == nil || t.Before(*q.Until))
}

// A CallList has the newest calls first.
type CallList struct {
	Chapters []Chapter `json:"chapters"`
	Calls    []Call    `json:"calls"`
	More     bool      `json:"more"`             // the limit has left calls out
	Gaps     []Gap     `json:"gaps"`             // in the period that was asked for
	Damage   string    `json:"damage,omitempty"` // the first; with any, calls may be missing
}

// Calls lists each call once, although it may have been stored twice, or be in several chapters. Besides the list, it
// needs a few dozen bytes for each call of the seat.
func Calls(ctx context.Context, from *archive.Reader, q CallQuery) (CallList, error) {
	j := join{CallQuery: q, progress: map[callID]progress{}, candidates: map[callID]*Call{}}
	chapters, damages, err := verifyAll(ctx, from.PastDamage(), nil, j.addSegment)
	if err = cmp.Or(err, firstDamage(otherFleets(chapters))); err != nil {
		return CallList{}, err
	}

	damage := cmp.Or(firstDamage(damages), j.unreadable)
	if !j.claimed && len(j.progress) == 0 {
		return CallList{}, cmp.Or(damage, fmt.Errorf("no node has held a seat %q in this archive; check the handle", q.Seat))
	}

	list := CallList{Chapters: describeAll(chapters), Calls: []Call{}, Gaps: j.coverage.gaps(q.Since, q.Until)}
	if damage != nil {
		list.Damage = damage.Error()
	}
	for _, call := range j.newestFirst() {
		if j.wants(call) {
			list.Calls = append(list.Calls, *call)
		}
	}
	list.More = len(list.Calls) > q.Limit
	list.Calls = list.Calls[:min(len(list.Calls), q.Limit)]

	return list, nil
}

// callID is a digest of a call's run and number, which takes less memory than they do.
type callID [12]byte

func idOf(run string, number int) callID {
	sum := sha256.Sum256(fmt.Append(nil, number, " ", run))
	return callID(sum[:])
}

// progress says which of a call's two events have been read. They come in any order.
type progress struct {
	attested bool
	outcome  uint8 // an index of outcomes
}

// A join brings attestations and conclusions together.
type join struct {
	CallQuery
	claimed    bool                // the seat has had a holder
	progress   map[callID]progress // of all its calls
	candidates map[callID]*Call    // those that may be in the list
	kept       int                 // how many candidates the last trim has left
	coverage   coverage
	unreadable error // about the first of its events that cannot be decoded
}

func (j *join) addSegment(s *archive.Segment) error {
	subjects, err := events.NewSubjects(s.Header.Prefix)
	if err != nil {
		return err
	}
	j.coverage.add(subjects, s)
	calls := subjects.Call(j.Seat)
	claims := subjects.Tenure(events.SeatLease(j.Seat))

	for _, m := range s.Messages {
		j.claimed = j.claimed || m.Subject == claims
		if m.Subject != calls || m.Foreign() {
			continue
		}
		rec, err := events.Decode(subjects, m)
		if err != nil {
			j.unreadable = cmp.Or(j.unreadable, fmt.Errorf("the list lacks the event at position %d of chapter %s: %w", m.Seq, s.Chapter, err))
			continue
		}
		switch e := rec.Event.(type) {
		case events.CallAttested:
			j.attest(s.Chapter, m, e)
		case events.CallConcluded:
			j.conclude(m.At, e)
		default:
		}
	}
	if len(j.candidates) > 2*j.kept {
		j.trim()
	}

	return nil
}

func (j *join) attest(chapter string, m events.Message, e events.CallAttested) {
	id := idOf(e.Run, e.Number)
	before := j.progress[id]
	j.progress[id] = progress{attested: true, outcome: before.outcome}
	if before.attested || !j.includes(m.At) {
		return
	}

	call := &Call{
		Chapter: chapter, Position: m.Seq, Run: e.Run, Number: e.Number, Tool: e.Tool, Outcome: outcomes[before.outcome],
		Arguments: e.Arguments, Began: m.At, Epoch: e.Epoch, Owner: e.Owner, Revision: e.Revision, WorkKey: e.WorkKey,
		Version: recorded(e.Version),
	}
	if a := e.Approval; a != (events.Approval{}) {
		call.Approval = &Approval{Job: a.Job, By: a.By, At: recorded(a.At), Revision: recorded(a.Revision), Access: recorded(a.Access), Changed: a.Changed}
	}
	if call.Outcome != Unknown { // its conclusion was stored first, so it was over by then
		call.Ended = &call.Began
	}
	j.candidates[id] = call
}

// recorded returns nil for the zero value.
func recorded[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

// conclude keeps a call's first outcome.
func (j *join) conclude(at time.Time, e events.CallConcluded) {
	id := idOf(e.Run, e.Number)
	p := j.progress[id]
	if p.outcome != 0 {
		return
	}
	p.outcome = uint8(max(0, slices.Index(outcomes, strings.ToUpper(string(e.Outcome)))))
	j.progress[id] = p
	if call := j.candidates[id]; call != nil {
		call.Outcome = outcomes[p.outcome]
		call.Ended = &at
	}
}

func (j *join) wants(call *Call) bool { return j.Outcome == "" || call.Outcome == j.Outcome }

// trim drops the candidates that no later event can bring into the list. It keeps one beyond the limit, for More.
func (j *join) trim() {
	certain := 0 // how many newer candidates are wanted, whatever follows
	for _, call := range j.newestFirst() {
		concluded := call.Outcome != Unknown
		switch {
		case certain > j.Limit, concluded && !j.wants(call):
			delete(j.candidates, idOf(call.Run, call.Number))
		case concluded:
			certain++
		}
	}
	j.kept = len(j.candidates)
}

func (j *join) newestFirst() []*Call {
	return slices.SortedFunc(maps.Values(j.candidates), func(a, b *Call) int {
		return cmp.Or(b.Began.Compare(a.Began), cmp.Compare(b.Chapter, a.Chapter), cmp.Compare(b.Position, a.Position))
	})
}
