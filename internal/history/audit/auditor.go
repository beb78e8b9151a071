package audit

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/sagas"
)

// Auditor checks a history as it streams by. Feed it FLEET first: records of
// other streams are held against the tenures seen so far.
type Auditor struct {
	subjects events.Subjects
	report   Report
	tally    *Tally
	at       place
	last     events.Message // stream and sequence of the message before

	leases      map[events.Lease]*lease
	lastFleet   uint64              // sequence of the last message of FLEET
	fleetLast   bool                // FLEET was read after the other streams, so it has what they name
	reached     uint64              // the highest sequence of FLEET that a record of another stream names
	missing     uint64              // the highest sequence below lastFleet that the history lacks
	handoffs    map[string]*handoff // by seat
	owed        *owed               // what FLEET's next message must be
	company     revisions
	retirements map[string]sagas.Retirement // by seat
	unread      uint64                      // sequence of the last message of FLEET that could not be read
	mailboxes   map[string]place            // where each was registered first
	cursors     map[mailbox]events.CursorSnapshot
	memories    map[string]*memory // by seat
	foreign     foreign
	covers      map[events.Stream]bool // streams that the history has, empty ones too

	fleetAt   time.Time                // stamp of the last message of FLEET
	gaps      map[events.Stream]uint64 // the highest sequence so far that the history lacks, or has unreadable
	firstGap  uint64                   // the lowest such sequence of MEMORIES
	duties    duties
	estate    estate
	work      work
	approvals approvals
	unruled   map[string]bool // names of events that the history has, and no rule is about

	attestations attestations
	periods      periods
	witnesses    witnesses
	revocations  map[uint64]events.PulseRevoked // by position; only those that entitle to a claim
}

// nobody is the lease of findings that are not about a lease.
var nobody events.Lease

// place is the position of a message.
type place struct {
	stream events.Stream
	seq    uint64
	line   int
}

type mailbox struct {
	handle string
	box    events.Mailbox
}

// New returns an auditor of the fleet with that subject grammar.
func New(s events.Subjects) *Auditor {
	return &Auditor{
		subjects: s, tally: NewTally(s), leases: map[events.Lease]*lease{}, handoffs: map[string]*handoff{},
		retirements: map[string]sagas.Retirement{}, mailboxes: map[string]place{}, cursors: map[mailbox]events.CursorSnapshot{},
		memories: map[string]*memory{}, covers: map[events.Stream]bool{},
		report: Report{Violations: []Finding{}, Notes: []Finding{}, TokenDecisions: map[string]int{}},
		gaps:   map[events.Stream]uint64{}, unruled: map[string]bool{}, approvals: approvals{jobless: map[string]jobless{}},
		company: revisions{parsed: map[uint64]*company.Company{}, applied: map[events.Incarnation]uint64{}, declared: map[declaration]bool{}},
		duties:  duties{due: map[declaration]time.Time{}, parked: map[[2]string]aggregates.ParkedMail{}, retiring: map[string]bool{}, erasures: map[string]bool{}, blocks: map[string]bool{}, cancelled: map[string]bool{}},
		estate:  estate{snapshots: map[uint64]bool{}, records: map[records.Key]version{}},

		revocations: map[uint64]events.PulseRevoked{},
		witnesses:   witnesses{digests: map[events.Incarnation]string{}, ends: map[uint64]events.Incarnation{}},
	}
}

// Add judges the next message of the history.
func (a *Auditor) Add(m events.Message) { a.AddLine(0, m) }

// AddLine is Add for a message from that line of an export.
func (a *Auditor) AddLine(line int, m events.Message) {
	a.report.Events++
	a.at = place{m.Stream, m.Seq, line}
	if before := a.last; m.Seq > 1 && (before.Stream != m.Stream || m.Seq > before.Seq+1) {
		a.lack(m.Stream, m.Seq-1)
	}
	a.inOrder(m)
	a.covers[m.Stream] = true

	fleetWasAt := a.fleetAt
	if m.Stream == events.StreamFleet {
		if m.Seq > a.lastFleet+1 {
			a.missing = m.Seq - 1
		}
		a.lastFleet, a.fleetAt = max(a.lastFleet, m.Seq), m.At
	}
	var marker *events.StreamMarked
	defer func() { a.tally.add(m, marker) }()

	kind := m.Header.Get(events.HeaderType)
	if memory, is := a.takesOver(m.Subject); is {
		memory.takeovers++
	}
	if m.Stream == streams.Files || (m.Stream == events.StreamBlobs || m.Stream == streams.Chats) && kind != events.NameStreamMarked || a.passed(m) {
		return
	}
	if m.Stream == events.StreamMail && kind != events.NameStreamMarked {
		return // somebody's words, not facts of the fleet
	}
	rec, err := events.Decode(a.subjects, m)
	if err != nil {
		a.violation(nobody, RuleDecode, "%v", err)
		a.doubt(m)
		a.lack(m.Stream, m.Seq)
		return
	}
	if home := events.Home(rec.Event); home != "" && home != m.Stream {
		a.violation(nobody, RuleDecode, "a %s belongs to %s", kind, home)
		return
	}
	if marked, ok := rec.Event.(events.StreamMarked); ok {
		marker = &marked
	}
	if m.Stream == events.StreamFleet {
		a.settle(rec)
		a.restored(rec, fleetWasAt)
	}
	a.madeWay(rec, m.Header)
	a.allowForPruning(rec.Event)
	if _, listed := unruled[kind]; listed && marker == nil { // every history has markers
		a.unruled[kind] = true
	} else if !listed && !a.judgeFleet(rec) && !a.judgeRest(rec) {
		a.violation(nobody, RuleDecode, "this build cannot judge a %s", kind)
	}
}

// lack notes a position whose event is not known.
func (a *Auditor) lack(stream events.Stream, seq uint64) {
	if a.gaps[stream] = seq; stream == events.StreamMemories && a.firstGap == 0 {
		a.firstGap = seq
	}
}

// lacks reports whether an event of the stream after that position is not known.
func (a *Auditor) lacks(stream events.Stream, after uint64) bool { return a.gaps[stream] > after }

// fleetReaches reports whether the history has all of FLEET that came before rec.
func (a *Auditor) fleetReaches(rec events.Recorded) bool {
	return a.fleetLast || rec.Stream == events.StreamFleet || rec.At.Before(a.fleetAt)
}

// inOrder holds m's place against the message before it.
func (a *Auditor) inOrder(m events.Message) {
	before, after := rank(a.last.Stream), rank(m.Stream)
	switch {
	case after < 0:
		a.violation(nobody, RuleOrder, "%q is not a stream of a fleet", m.Stream)
	case after < before:
		a.violation(nobody, RuleOrder, "%s comes after %s", m.Stream, a.last.Stream)
	case after == before && m.Seq <= a.last.Seq:
		a.violation(nobody, RuleOrder, "sequence %d comes after %d", m.Seq, a.last.Seq)
	}
	a.last = events.Message{Stream: m.Stream, Seq: m.Seq}
}

// Finish ends the history and returns what was found in it.
func (a *Auditor) Finish() Report {
	a.at = place{}
	if a.covers[events.StreamCursor] {
		a.cursorsThere()
	}
	a.takeoversThere()
	a.requestsThere()
	a.jobsThere()
	a.cover()
	if a.owed != nil {
		saga, name := sagaOf(a.owed.event)
		a.at = a.owed.at
		a.note(name, NoteCut, "handoff %q gave the lease up, and the history ends before the other half of that batch", saga)
	}
	for name, l := range a.leases {
		a.report.Tenures += l.claims
		if name.Kind == events.KindSeat && l.claims > 0 {
			a.report.Seats++
		}
	}
	a.notePeriods()

	return a.report
}

// cursorsThere looks for the cursors of registered mailboxes. They are created
// before the mailbox is registered, so one that is absent was lost
// (docs/design/event-log.md). An export may have read CURSOR before both; a
// record that names a later claim than the registration shows that it did not.
func (a *Auditor) cursorsThere() {
	for _, handle := range slices.Sorted(maps.Keys(a.mailboxes)) {
		for _, box := range events.Mailboxes {
			if _, there := a.cursors[mailbox{handle, box}]; there || a.foreign.cursors[a.subjects.Cursor(handle, box)] {
				continue
			}
			a.at = a.mailboxes[handle]
			if a.fleetLast && a.at.seq > a.reached {
				a.note(events.SeatLease(handle), NoteCursor, "the %s has no cursor here: it was registered while the history was read, or the cursor is lost; export the history again, and if the cursor is still absent, it is lost", box)
				continue
			}
			a.violation(events.SeatLease(handle), RuleCursor, "the %s is registered and has no cursor", box)
		}
	}
}

func (a *Auditor) violation(about events.Lease, rule Rule, format string, args ...any) {
	a.report.ViolationCount++
	if len(a.report.Violations) < MaxFindings {
		a.report.Violations = append(a.report.Violations, a.finding(about, rule, format, args))
	}
}

func (a *Auditor) note(about events.Lease, rule Rule, format string, args ...any) {
	a.report.NoteCount++
	if slices.Contains(lackOfProof, rule) {
		a.report.Unjudged++
	}
	if len(a.report.Notes)-a.foreign.listed < MaxFindings {
		a.report.Notes = append(a.report.Notes, a.finding(about, rule, format, args))
	}
}

// unproven adds one note for a positive number of events whose proof is gone.
func (a *Auditor) unproven(about events.Lease, count int, format string, args ...any) {
	a.note(about, NoteEvidence, format, args...)
	a.report.Unjudged += uint64(count - 1) // the note has counted one
}

func (a *Auditor) finding(about events.Lease, rule Rule, format string, args []any) Finding {
	if rule == RuleMemory {
		format += advice
	}
	seat := ""
	if about != nobody {
		seat = about.String()
	}
	return Finding{a.at.stream, a.at.seq, a.at.line, seat, rule, fmt.Sprintf(format, args...)}
}
