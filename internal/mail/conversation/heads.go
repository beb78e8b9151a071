package conversation

import (
	"cmp"
	"maps"
	"unique"

	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// head is what a node's memory has of a conversation: what filters need, and where its newest entries are.
type head struct {
	handle  unique.Handle[string]
	origin  digest // see facts
	channel uint8
	author  author // of the mail that channel comes from

	completed, ended           place // its newest completion, and the newest record that ends a turn
	completedState, endedState uint8
	asked                      place // the newest record with mail of the party, or else with any mail
	askedBy                    author
	failed                     place // the newest record with a failed call
	titled                     place // the newest record with the title of its issue
	recorded                   int64 // when its oldest record was stored
}

func (x *Index) headFor(s stored, f facts) *head {
	h := x.heads[f.digest]
	if h == nil {
		h = &head{handle: unique.Make(s.handle())}
		x.heads[f.digest] = h
	}
	if f.author >= h.author {
		h.channel, h.author = f.channel, f.author
	}
	return h
}

// note folds an entry of a journal into its conversation's head.
func (x *Index) note(j *journal, s stored, p place) {
	f := s.facts()
	h := x.headFor(s, f)
	if j == &x.completions {
		h.completed, h.completedState = p, f.state
		if f.origin != (digest{}) {
			h.origin = f.origin
		}
		return
	}

	h.recorded = cmp.Or(h.recorded, f.at)
	if f.flags&hasTitle != 0 {
		h.titled = p
	}
	if f.failedCalls > 0 {
		h.failed = p
	}
	if f.state != 0 {
		h.ended, h.endedState = p, f.state
	}
	if f.author != noMail && (f.author >= h.askedBy || !j.keeps(h.asked)) {
		h.asked, h.askedBy = p, f.author
	}
}

// newest returns the entry of a conversation's newest turn, and the state in which that left it. j is nil if no turn
// that has ended is kept.
func (x *Index) newest(h *head) (j *journal, _ place, _ outcome.State) {
	switch {
	case x.completions.keeps(h.completed):
		return &x.completions, h.completed, endings[h.completedState]
	case x.records.keeps(h.ended) && h.askedBy != noMail: // the last steps of a reflection do not say what they are
		return &x.records, h.ended, endings[h.endedState]
	}
	return nil, place{}, ""
}

// callFailed reports whether a conversation's records have a failed call.
func (x *Index) callFailed(d digest) bool {
	h := x.heads[d]
	return h != nil && x.records.keeps(h.failed)
}

// dropExpired forgets the conversations of which no entry is kept.
func (x *Index) dropExpired() {
	maps.DeleteFunc(x.heads, func(_ digest, h *head) bool {
		return !x.completions.keeps(h.completed) && !x.records.keeps(h.ended) && !x.records.keeps(h.asked)
	})
}
