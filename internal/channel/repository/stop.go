package repository

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// This file decides which mail a writer's "@BOT stop" ends. Nothing is stored, and only the forge's times and ids count, so all
// holders decide alike, and in whatever order they see the events.

// isStop reports whether a text says nothing but "@BOT stop".
func isStop(text, bot string) bool {
	words := strings.Fields(strings.TrimRight(strings.TrimSpace(text), ".!"))
	return len(words) == 2 && forgetext.IsMention(strings.TrimRight(words[0], ",:"), bot) && strings.EqualFold(words[1], "stop")
}

// A stop is the newest of a thread. The zero value ends nothing.
type stop struct {
	id, by string
	at     time.Time

	earlier map[string]bool // for the mail of each event that the forge has
	resumed []string        // the later instructions that the seat has begun to work on
}

// follows reports whether s came after an event, or is that event. Ids of different kinds have no order, so the stop wins a tie.
func (s stop) follows(id string, at time.Time) bool {
	order, _ := compareIDs(id, s.id)
	return cmp.Or(at.Compare(s.at), order) <= 0
}

// compareIDs orders the mail of two events, which is possible if they are of one kind.
func compareIDs(a, b string) (order int, ok bool) {
	if path.Dir(a) != path.Dir(b) {
		return 0, false
	}
	first, _ := strconv.ParseInt(path.Base(a), 10, 64)
	second, _ := strconv.ParseInt(path.Base(b), 10, 64)

	return cmp.Compare(first, second), true
}

// ends reports whether s ends the work on id, which is among the mail of a job.
//
// Failed checks and deleted events have no time. But a seat works on an issue's mail in order, so they are earlier unless it has
// begun with a later instruction in another job.
func (s stop) ends(id string, mail []string) bool {
	if earlier, known := s.earlier[id]; known || s.id == "" {
		return earlier
	}
	if order, ok := compareIDs(id, s.id); ok {
		return order <= 0
	}

	return !slices.ContainsFunc(s.resumed, func(later string) bool { return !slices.Contains(mail, later) })
}

// endsAll reports whether s leaves a job with that mail nothing to do.
func (s stop) endsAll(mail ...string) bool {
	return len(mail) > 0 && !slices.ContainsFunc(mail, func(id string) bool { return !s.ends(id, mail) })
}

// newestStop returns the thread's stop without resumed, and the instructions that came after it. The remarks must have been muted.
func (t *thread) newestStop() (s stop, later []string) {
	for _, r := range t.remarks {
		if r.stops && !r.muted && !s.follows(r.id, r.at) {
			s = stop{id: r.id, by: r.by, at: r.at, earlier: map[string]bool{}}
		}
	}
	if s.id == "" {
		return s, nil
	}

	note := func(id string, at time.Time, instructs bool) {
		s.earlier[id] = s.follows(id, at)
		if instructs && !s.earlier[id] {
			later = append(later, id)
		}
	}
	for _, l := range t.labelling.All() {
		note(t.id(ofLabel, l.ID), l.At, l.ID == t.labelling.ID)
		note(t.id(ofBareLabel, l.ID), l.At, l.ID == t.labelling.ID)
	}
	for _, r := range t.remarks {
		note(r.id, r.at, r.instructs && !r.muted)
	}

	return s, later
}

// whyStopped says who has stopped a job with that mail, or returns "".
func (t *thread) whyStopped(mail []string) string {
	if !t.stop.endsAll(mail...) {
		return ""
	}

	return job.WhyCalledOff(t.stop.by+" has asked the agent to stop", "write "+t.aComment())
}

// aboutStop tells the command of a job that goes on that some of its mail was stopped, or returns "".
func (t *thread) aboutStop(mail []string) string {
	if !slices.ContainsFunc(mail, func(id string) bool { return t.stop.ends(id, mail) }) {
		return ""
	}

	return t.stop.by + " has stopped the work on all that was asked before the last \"stop\" above. Some of that is repeated below. " +
		"Do only what was asked after it."
}
