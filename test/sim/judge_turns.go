package sim

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// running is a turn that has not ended.
type running struct {
	Deed
	question    string    // that it has asked another seat
	stop        time.Time // when its node learned that it is to stop; zero if it is not
	interrupted bool
}

// overlap is a turn that began, and those of its seat that ran on its node then.
type overlap struct {
	Deed
	beside []Deed
}

// adoption is a revision of the company coming into force on a node.
type adoption struct {
	revision uint64
	at       time.Time
}

// turnCap is how many turns a seat may begin, and has begun.
type turnCap struct{ limit, used int }

// sameConversation reports whether two turns of a seat exclude each other, whatever its concurrency.
func sameConversation(a, b Deed) bool {
	return a.Reflection && b.Reflection || a.Conversation != "" && a.Conversation == b.Conversation || shareMail(a.Mails, b.Mails)
}

func shareMail(a, b []string) bool {
	return slices.ContainsFunc(a, func(id string) bool { return slices.Contains(b, id) })
}

// turnsOf returns the turns that run on a seat in one process.
func (j *Judge) turnsOf(owner events.Incarnation, seat string) []*running {
	return j.running[string(owner)+" "+seat]
}

// turnOf returns the turn of a deed, or nil if it has ended.
func (j *Judge) turnOf(d Deed) *running {
	for _, r := range j.turnsOf(d.Owner, d.Seat) {
		if r.Reflection == d.Reflection && slices.Equal(r.Mails, d.Mails) {
			return r
		}
	}
	return nil
}

// enter takes in a turn that begins, and checks it against those that run.
func (j *Judge) enter(d Deed) {
	o := overlap{Deed: d}
	for _, r := range j.turnsOf(d.Owner, d.Seat) {
		if sameConversation(d, r.Deed) {
			j.fault("%v while that one had not ended: %v", d, r.Deed)
		}
		if d.Answers != "" && d.Answers == r.question {
			j.fault("%v, and overtook the turn that asked: %v", d, r.Deed)
		}
		o.beside = append(o.beside, r.Deed)
	}
	if len(o.beside) > 0 {
		j.tally.Overlaps++
	}
	j.overlaps = append(j.overlaps, o)
	j.running[string(d.Owner)+" "+d.Seat] = append(j.turnsOf(d.Owner, d.Seat), &running{Deed: d})
	if c := j.caps[d.Seat]; c != nil && !d.Reflection {
		if c.used++; c.used > c.limit {
			j.fault("%v, as turn %d under a cap of %d", d, c.used, c.limit)
		} else if c.used == c.limit {
			j.tally.Capped++
		}
	}
}

// Ended takes in that the turn of that deed is over.
func (j *Judge) Ended(d Deed) {
	j.mu.Lock()
	defer j.mu.Unlock()
	over := j.turnOf(d)
	j.endedBesideTakings(d)
	j.running[string(d.Owner)+" "+d.Seat] = slices.DeleteFunc(j.turnsOf(d.Owner, d.Seat), func(r *running) bool { return r == over })
}

// Running returns the turns that run on a seat, on whichever node, without reflections.
func (j *Judge) Running(seat string) (all []Deed) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, turns := range j.running {
		for _, r := range turns {
			if r.Seat == seat && !r.Reflection {
				all = append(all, r.Deed)
			}
		}
	}
	slices.SortFunc(all, func(a, b Deed) int { return slices.Compare(a.Mails, b.Mails) })
	return all
}

// Working reports whether mail waits, and every seat for which it waits makes progress: it has completed mail after
// since, and its newest tenure runs a turn other than a reflection.
func (j *Judge) Working(since time.Time) bool {
	waiting, completed := map[string]bool{}, map[string]bool{}
	j.mu.Lock()
	for _, m := range j.sent {
		if !j.settled(m.letter) {
			waiting[m.seat] = true
		} else if j.done[m.letter].After(since) {
			completed[m.seat] = true
		}
	}
	j.mu.Unlock()
	for seat := range waiting {
		if !completed[seat] || len(slices.DeleteFunc(j.Running(seat), j.Superseded)) == 0 {
			return false
		}
	}
	return len(waiting) > 0
}

// Superseded reports whether the seat was claimed again after the tenure of that deed.
func (j *Judge) Superseded(d Deed) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.ContainsFunc(j.seats[d.Seat], func(t *tenure) bool { return t.epoch > d.Epoch })
}

// Asks takes in the text of a question that the turn of that deed is about to ask another seat.
func (j *Judge) Asks(d Deed, question string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if r := j.turnOf(d); r != nil {
		r.question = question
	}
}

// ToldToStop takes in that a process has learned of a person's stop: of the turns on that mail, or of all turns
// of the seat if none is named. Each of them has to be interrupted before the next Look.
func (j *Judge) ToldToStop(owner events.Incarnation, seat string, at time.Time, mails ...string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, r := range j.turnsOf(owner, seat) {
		if r.stop.IsZero() && (len(mails) == 0 || shareMail(mails, r.Mails)) {
			r.stop = at
		}
	}
}

// Interrupted takes in that the context of a turn has ended.
func (j *Judge) Interrupted(d Deed) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if r := j.turnOf(d); r != nil {
		r.interrupted = true
	}
}

func (j *Judge) checkStops() {
	for _, turns := range j.running {
		for _, r := range turns {
			if !r.stop.IsZero() && !r.interrupted {
				j.fault("%v, and the stop that its node learned of at %s has missed it", r.Deed, clockOf(r.stop))
				r.interrupted = true // said once
			}
		}
	}
}

// Cap takes in how many turns a seat may begin from now on. A negative number lifts the cap.
func (j *Judge) Cap(seat string, turns int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if delete(j.caps, seat); turns >= 0 {
		j.caps[seat] = &turnCap{limit: turns}
	}
}

// Revised takes in the concurrency of each seat in a revision of the company. That of any other seat is 1.
func (j *Judge) Revised(revision uint64, concurrency map[string]int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.concurrency[revision] = concurrency
}

// Adopted takes in that a revision has come into force in a process.
func (j *Judge) Adopted(owner events.Incarnation, revision uint64, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.adoptions[owner] = append(j.adoptions[owner], adoption{revision, at})
}

// widest returns the highest concurrency that the seat of a turn has had on its node, from since until the turn began.
func (j *Judge) widest(d Deed, since time.Time) int {
	n := 1
	for _, a := range slices.Backward(j.adoptions[d.Owner]) {
		if !a.at.After(d.At) {
			n = max(n, j.concurrency[a.revision][d.Seat])
		}
		if a.at.Before(since) {
			break
		}
	}
	return n
}

// checkPlaces checks that a seat runs no more turns and sandboxes than its concurrency allows. When the last of the
// turns was admitted, all had a place. That moment cannot be seen from outside, but all of their mail was there by then.
func (j *Judge) checkPlaces(o overlap) {
	var since time.Time
	var turns, reflections int
	for _, d := range append(o.beside, o.Deed) {
		if d.Reflection {
			reflections++
			continue
		}
		if turns++; len(d.Seqs) > 0 && j.arrivals[d.Seqs[0]].After(since) {
			since = j.arrivals[d.Seqs[0]]
		}
	}
	n, sandboxes := j.widest(o.Deed, since), j.sandboxesBeside(o)
	if n == 1 { // else a reflection takes no place
		turns += reflections
	}
	if turns+len(sandboxes) > n {
		j.fault("%v with a concurrency of %d, beside the turns %v and the sandboxes %v", o.Deed, n, o.beside, sandboxes)
	}
}
