package sim

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// maxFaults bounds how many violations are kept: the first ones tell.
const maxFaults = 20

// budget is how many turns begin on a mail before it is parked (D3).
const budget = 25

// Deed is what a turn was seen to do, or that it began.
type Deed struct {
	Seat  string
	Epoch uint64
	Owner events.Incarnation
	Mails []string // event ids of its triggers
	Seqs  []uint64 // of them in MAIL
	Start bool     // it began; else it had an effect
	Rerun bool     // it began, and the node's log says that an earlier attempt never ended
	At    time.Time

	Reflection   bool   // the turn reflects, and has no triggers
	Conversation string // of its triggers; "" for none
	Answers      string // the text of the seat's question, if the trigger is the answer
}

func (d Deed) String() string {
	what := "did something"
	if d.Start {
		what = "began"
	}
	return fmt.Sprintf("at %s a turn of %s on %s under epoch %d of %s %s", clockOf(d.At), strings.Join(d.Mails, ", "), d.Seat, d.Epoch, d.Owner, what)
}

// Judge is told what nodes did and what the broker's log says, each with the
// bubble's time, and says what should not have been:
//
//   - a turn begins on the record of its attempt and on no other proof, once for
//     each record, and never on a mail whose completion is in the ledger;
//   - a conversation has one turn at a time, in the order of its mail, and a seat no
//     more turns and sandboxes than its concurrency, nor more turns than its cap;
//   - no answer or resume overtakes the turn that caused it, no outside call is made
//     twice, and a person's stop reaches every turn that it is meant for;
//   - a conversation waits for an outside call that has outlived its tenure;
//   - no seat is given back while a turn runs there (H6);
//   - no turn begins or does anything after a later tenure was claimed, after its
//     own was given back, or once the time that its last renewal bought is over, by
//     the TTL of its tenure, which is at most the fleet's;
//   - a turn of a quick tenure begins and acts only while the pulse that it names is fresh;
//   - only a process that is gone is recorded as ended, and only a pulse that has lapsed is revoked; without one of these,
//     no seat is taken before its lease has lapsed;
//   - epochs rise, on leases and on cursors;
//   - a seat sleeps only when no former holder can write, and starts no turn before it has its cursors and memory;
//   - a turn that was begun before, and of which nobody knows how it ended, is
//     reported when it is run again;
//   - mail that was acknowledged ends in the ledger after a turn was given it, or parked
//     with a reason; mail that can run a turn is parked only after all its attempts, by an operator,
//     or as a question that timed out;
//   - each question of a seat gets one answer, unless its chain is cancelled, and no timer fires early;
//   - while a person has a conversation, no launch, no post of the agent's and no call but an approved
//     one is recorded as begun there; no mail is answered by both her and the agent, and a return keeps its order;
//   - a turn begins with all that its seat was told is stored, on whichever node, and
//     with nothing that was forgotten; each piece of work is remembered once.
//
// Of a process that slept through a pause that no clock showed, only what the
// broker enforces is asked (docs/design/leases.md): what its turns do beyond is counted as
// duplicated.
type Judge struct {
	ttl time.Duration // the fleet's

	mu      sync.Mutex // guards all below
	seats   map[string][]*tenure
	cursors map[string]events.CursorSnapshot
	records map[attempt]*record
	starts  map[attempt]int
	begun   map[string]map[uint64]int // turns, by seat and mail
	running map[string][]*running     // by owner and seat
	given   map[letter]time.Time      // to its first turn
	done    map[letter]time.Time
	stopped map[letter]bool // a person did not want it done
	parked  map[letter]string
	excused map[string]bool
	naps    map[events.Incarnation][]time.Time // when it woke from an uncounted pause
	sent    []post
	deeds   []Deed // not judged yet

	unfenced  map[string]uint64 // by seat: the epoch that took over a lapsed lease, while its former holder may still write
	takeovers map[takeover]time.Time

	pulses map[string][]*pulse // by node id
	calm   time.Time           // until when no tenure may end

	gone map[events.Incarnation]bool // processes that have ended
	ends map[events.Incarnation]bool // those of which the log says so

	memories map[string]*memory
	episodes map[letter]bool   // by seat and key
	works    map[letter]string // keys of the work that is done, by mail
	knew     []Knew            // not judged yet

	jobs      map[string]*jobHistory // by id
	roster    []events.RosterSeat
	questions map[letter]*question
	drops     map[uint64]time.Time // by position in MAIL: when a node confirmed the drop; zero until then

	takings takings
	erased  erased

	cancelled cancelled

	overlaps      []overlap            // not judged yet
	arrivals      map[uint64]time.Time // by position in MAIL
	contested     map[uint64]bool      // mail that has the id of another conversation, by position
	mails         map[uint64]letter    // the same
	conversations map[letter][]Deed    // their turns, by seat and conversation
	calls         map[letter]time.Time
	caps          map[string]*turnCap
	concurrency   map[uint64]map[string]int // by revision and seat
	adoptions     map[events.Incarnation][]adoption

	faults []string
	tally  Tally
}

// Tally is how much a Judge has seen.
type Tally struct {
	Mails, Turns, Deeds, Tenures int
	Jobs                         int
	Questions, Reflections       int
	AskTimeouts                  int
	IDsInUse                     int // mail that was parked for having the id of another conversation
	Posts                        int // to Slack
	Edges                        int // events of FLEET but renewals
	Reruns                       int // turns that were reported as run again
	Duplicated                   int // deeds past the end of a tenure, after an uncounted pause
	Overlaps                     int // turns that began beside another of their seat
	Calls                        int // that reached outside
	Capped                       int // seats that used up a cap
	Woken                        int // tenures that slept, and woke
	Witnessed                    int // leases that were taken on a witness's word
	Takings                      TakingTally
	Pulses                       PulseTally
}

type tenure struct {
	epoch    uint64
	owner    events.Incarnation
	ttl      time.Duration
	claimed  time.Time
	extended []time.Time
	released time.Time // zero: it was not
	pulse    *pulse    // nil if it is patient
	fenced   bool      // by an operator

	slept, woke bool // it was established asleep, and awake
}

type attempt struct {
	seat  string
	seq   uint64
	epoch uint64
	owner events.Incarnation
}

// record is how often attempts were recorded, the last one when, and whether the
// first of them found one that had not ended.
type record struct {
	times int
	again bool
	last  time.Time
}

type letter struct{ seat, id string }

type post struct {
	letter
	seq uint64
	at  time.Time
}

// NewJudge returns a judge of a fleet with that lease TTL.
func NewJudge(ttl time.Duration) *Judge {
	return &Judge{
		ttl: ttl, seats: map[string][]*tenure{}, cursors: map[string]events.CursorSnapshot{},
		records: map[attempt]*record{}, starts: map[attempt]int{}, begun: map[string]map[uint64]int{}, running: map[string][]*running{},
		given: map[letter]time.Time{}, done: map[letter]time.Time{}, stopped: map[letter]bool{}, parked: map[letter]string{}, excused: map[string]bool{},
		unfenced: map[string]uint64{}, takeovers: map[takeover]time.Time{}, pulses: map[string][]*pulse{},
		gone: map[events.Incarnation]bool{}, ends: map[events.Incarnation]bool{},
		naps:     map[events.Incarnation][]time.Time{},
		memories: map[string]*memory{}, episodes: map[letter]bool{}, works: map[letter]string{},
		questions: map[letter]*question{}, jobs: map[string]*jobHistory{}, drops: map[uint64]time.Time{},
		contested: map[uint64]bool{}, arrivals: map[uint64]time.Time{}, mails: map[uint64]letter{}, conversations: map[letter][]Deed{},
		calls: map[letter]time.Time{}, caps: map[string]*turnCap{},
		concurrency: map[uint64]map[string]int{}, adoptions: map[events.Incarnation][]adoption{}, takings: newTakings(),
		erased: erased{tokens: map[string]bool{}, chains: map[letter]string{}, episodes: map[letter]bool{}},

		cancelled: cancelled{tokens: map[string]bool{}, stopped: map[letter][]string{}},
	}
}

func (j *Judge) fault(format string, args ...any) {
	if len(j.faults) < maxFaults {
		j.faults = append(j.faults, fmt.Sprintf(format, args...))
	}
}

// Did takes in a deed as it is done.
func (j *Judge) Did(d Deed) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.tally.Deeds++
	j.deeds = append(j.deeds, d)
	if !d.Start {
		return
	}
	j.tally.Turns++
	if d.Reflection {
		j.tally.Reflections++
	}
	j.enter(d)
	j.checkOwnIDs(d)
	for _, id := range d.Mails {
		if l := (letter{d.Seat, id}); j.given[l].IsZero() {
			j.given[l] = d.At
		}
	}
}

// Napped takes in that a process woke from a pause that its clocks do not show.
func (j *Judge) Napped(owner events.Incarnation, woke time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.naps[owner] = append(j.naps[owner], woke)
}

// Sent takes in mail that was acknowledged to its sender.
func (j *Judge) Sent(seat, id string, seq uint64, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.tally.Mails++
	j.sent = append(j.sent, post{letter{seat, id}, seq, at})
}

// Excuse takes in what a node reported of a mail: that its completion could not
// be written, that the ledger could not be asked (K3), or that the turn is not remembered.
func (j *Judge) Excuse(why, seat, id string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.excused[why+" "+seat+" "+id] = true
}

// Excuses of a mail.
const (
	Unwritten = "unwritten"
	Unread    = "unread"
	Forgotten = "forgotten"
	Outdated  = "outdated" // its schedule was removed, so it is not tried again
)

// Look judges what was done since the last look; by now the judge has been told
// of everything that the log had before it.
func (j *Judge) Look() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, d := range j.deeds {
		if d.Start {
			j.began(d)
		}
		j.acted(d)
	}
	j.deeds = j.deeds[:0]
	for _, o := range j.overlaps {
		j.checkPlaces(o)
	}
	j.overlaps = j.overlaps[:0]
	j.checkStops()
	j.checkPosts()
	for _, k := range j.knew {
		if k.Stored {
			j.stored(k)
		} else {
			j.recalled(k)
		}
	}
	j.knew = j.knew[:0]
	return j.faults
}

// Tally says how much was seen.
func (j *Judge) Tally() Tally {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.tally
}

// began judges that a turn began on what the cursor and the ledger say.
func (j *Judge) began(d Deed) {
	j.beganAwake(d)
	j.beganBesideJobs(d)
	j.beganBesideTakings(d)
	if d.Rerun {
		j.tally.Reruns++
	}
	if len(d.Seqs) != len(d.Mails) {
		j.fault("%v on %d mails, and %d attempts were recorded", d, len(d.Mails), len(d.Seqs))
		return
	}
	for i, id := range d.Mails {
		j.beganOn(d, letter{d.Seat, id}, d.Seqs[i])
	}
	j.checkOrder(d)
}

func (j *Judge) beganOn(d Deed, mail letter, seq uint64) {
	at := attempt{d.Seat, seq, d.Epoch, d.Owner}
	on, known := j.records[at]
	j.starts[at]++
	earlier := j.begun[at.seat][seq]
	if j.begun[at.seat] == nil {
		j.begun[at.seat] = map[uint64]int{}
	}
	j.begun[at.seat][seq]++
	switch {
	case !known:
		j.fault("%v, and the cursor has no attempt of that tenure on mail %d", d, seq)
	case j.starts[at] > on.times:
		j.fault("%v for the %d. time, on %d records of attempts on mail %d", d, j.starts[at], on.times, seq)
	case on.again && j.starts[at] == 1 && earlier > 0 && !d.Rerun:
		j.fault("%v, once more for mail %d, and the log does not say so", d, seq)
	}
	if dropped := j.drops[seq]; !dropped.IsZero() && dropped.Before(d.At) && !j.slept(d.Owner, dropped, d.At) {
		j.fault("%v, and an operator dropped mail %d at %s", d, seq, clockOf(dropped))
	}
	done, is := j.done[mail]
	switch {
	case !is || !done.Before(d.At) || j.excused[Unread+" "+mail.seat+" "+mail.id]:
	case known && on.last.Before(done) && j.slept(d.Owner, on.last, d.At): // admitted, then asleep, then told so
		j.tally.Duplicated++
	default:
		j.fault("%v, and the completion of %s is in the ledger since %s", d, mail.id, clockOf(done))
	}
}

// acted judges a deed by the tenure that it was done under.
func (j *Judge) acted(d Deed) {
	var own *tenure
	var wrong string
	for _, t := range j.seats[d.Seat] {
		switch {
		case t.epoch == d.Epoch && t.owner == d.Owner:
			own = t
		case t.epoch > d.Epoch && t.claimed.Before(d.At) && wrong == "":
			wrong = fmt.Sprintf("epoch %d of %s was claimed at %s", t.epoch, t.owner, clockOf(t.claimed))
		}
	}
	switch {
	case own == nil:
		j.fault("%v, and there is no such tenure", d)
		return
	case !own.released.IsZero() && own.released.Before(d.At):
		j.fault("%v, and gave the seat back at %s", d, clockOf(own.released))
		return
	}
	if over := own.proven(d.At).Add(own.ttl); wrong == "" && !d.At.Before(over) {
		wrong = fmt.Sprintf("its bought time was over at %s", clockOf(over))
	}
	wrong = cmp.Or(wrong, own.pulse.forbids(d.At))
	switch {
	case wrong == "":
	case j.slept(d.Owner, own.claimed, d.At):
		j.tally.Duplicated++
	default:
		j.fault("%v, and %s", d, wrong)
	}
}

// proven is when the newest proof of the tenure at that time landed.
func (t *tenure) proven(at time.Time) time.Time {
	last := t.claimed
	for _, e := range t.extended {
		if !e.After(at) {
			last = e
		}
	}
	return last
}

// slept says whether the process woke from an uncounted pause in that time.
func (j *Judge) slept(owner events.Incarnation, from, to time.Time) bool {
	for _, woke := range j.naps[owner] {
		if !woke.Before(from) && !woke.After(to) {
			return true
		}
	}
	return false
}

// Finish judges the mail, once all of it has had time to be worked on. kept says
// whether MAIL still has a message.
func (j *Judge) Finish(kept func(seq uint64) bool) []string {
	j.Look()
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, m := range j.sent {
		if _, done := j.done[m.letter]; done && j.given[m.letter].IsZero() && !j.stopped[m.letter] && j.takings.answered[m.letter].IsZero() {
			j.fault("mail %s to %s, sent at %s as %d, is recorded as done, and no turn was given it", m.id, m.seat, clockOf(m.at), m.seq)
		}
		if !j.settled(m.letter) {
			where := "gone from MAIL"
			if kept(m.seq) {
				where = "still in MAIL"
			}
			j.fault("mail %s to %s, sent at %s as %d, is neither done nor parked: it is %s", m.id, m.seat, clockOf(m.at), m.seq, where)
		}
	}
	j.forgotten()
	j.checkAnswers()
	j.checkAnsweredOnce()
	return j.faults
}

// Waiting says how much mail nobody is done with, unanswered questions included.
func (j *Judge) Waiting() (n int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, m := range j.sent {
		if !j.settled(m.letter) {
			n++
		}
	}
	for _, q := range j.questions {
		if q.open() {
			n++
		}
	}
	return n
}

func (j *Judge) settled(l letter) bool {
	_, done := j.done[l]
	_, parked := j.parked[l]
	mail := " " + l.seat + " " + l.id

	return done || parked || j.excused[Unwritten+mail] || j.excused[Outdated+mail]
}

// clockOf prints a moment of the bubble, which begins at midnight.
func clockOf(t time.Time) string { return t.UTC().Format("15:04:05.000") }
