package finder

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/projections/erasure"
)

const maxCopies = 500

type thread struct{ seat, conversation string }

// A CopySearch finds the Copies of what a Search has found. A node gives an agent each row with its id, so the ids show who
// has read one. Give it the messages under Filters, in the order of each stream.
type CopySearch struct {
	set     Set // empty; it reads traces
	erased  map[Ref]bool
	rows    map[string]map[string]bool // the keys of her rows, for each seat on which anything was found
	herJobs map[string]bool            // by key
	moving  map[string]bool            // those of herJobs whose work is another's, and moves to a successor
	hers    map[thread]bool
	holding map[thread]bool
	open    map[string]thread // jobs, by id
	readers map[string]bool   // ids of the jobs that have kept a row of hers
}

// CopiesOf begins to look for copies of what Take has returned.
func (s *Search) CopiesOf(found []Trace) *CopySearch {
	c := &CopySearch{
		set: Set{key: s.key}, erased: map[Ref]bool{}, rows: map[string]map[string]bool{}, hers: map[thread]bool{}, holding: map[thread]bool{},
		open: map[string]thread{}, readers: map[string]bool{}, herJobs: map[string]bool{}, moving: map[string]bool{},
	}
	for _, t := range found {
		c.erased[t.Ref] = true
		if c.rows[t.Seat] == nil {
			c.rows[t.Seat] = map[string]bool{}
		}
		if t.Place == streams.Memory {
			c.rows[t.Seat][t.work[0]] = true
		}
		if t.Place == streams.Jobs {
			c.herJobs[t.work[0]] = true
			c.moving[t.work[0]] = s.beganWithOther(s.candidates[t.Ref])
		}

		in := thread{t.Seat, t.Conversation}
		c.hers[in] = true
		if s.strangers[s.hash(scopeLink(conversationScope(t.Conversation)))] {
			c.holding[in] = true
		}
	}

	return c
}

// AddAnswered lists the conversation of another's job that has her words, since its agent has read them.
func (c *CopySearch) AddAnswered(t Trace) {
	if c.rows[t.Seat] == nil {
		c.rows[t.Seat] = map[string]bool{}
	}

	in := thread{t.Seat, t.Conversation}
	c.hers[in], c.holding[in] = true, true
}

// Filters returns the subjects to read in a stream. If there are none, there is nothing to read.
func (c *CopySearch) Filters(subjects events.Subjects, st events.Stream) (filters []string) {
	if st != events.StreamMemories && st != events.StreamTurns {
		return nil
	}

	root := subjects.Prefix() + "." + strings.ToLower(string(st)) + "."
	for _, seat := range slices.Sorted(maps.Keys(c.rows)) {
		if events.ValidHandle(seat) != nil { // a sender on plain NATS can make up a mailbox
			continue
		}
		filters = append(filters, root+seat+".>")
		if st == events.StreamMemories {
			filters = append(filters, root+"_jobs."+seat+".>")
		}
	}

	return filters
}

// Add takes in a message. If it is newer than the Search, it may be the customer's own, and counts only if it is another's job.
func (c *CopySearch) Add(subjects events.Subjects, m events.Message, newer bool) {
	t, err := c.set.TraceOf(subjects, m)
	if err != nil || c.erased[t.Ref] && t.Place != streams.Jobs { // the search has counted what cannot be read
		return
	}
	if t.Place == streams.Jobs || strings.Contains(m.Subject, "._jobs.") {
		r, _ := events.Decode(subjects, m)
		c.addJob(r.Event)
		return
	}

	in := thread{t.Seat, t.Conversation}
	if !newer && (c.hers[in] || c.namesRow(t.Seat, m.Data)) {
		c.holding[in] = true
	}
}

func (c *CopySearch) addJob(e events.Event) {
	switch e := e.(type) {
	case events.JobPartStored:
		if c.namesRow(e.Handle, e.Data) {
			c.readers[events.JobRecorded{Key: e.Key}.ID()] = true
		}
	case events.JobRecorded:
		if c.moving[e.Key] && job.HasWork(e) {
			e.Key = job.SuccessorKey(e.Key)
		}

		delete(c.open, e.ID())
		if job.Open(e) && !c.herJobs[e.Key] {
			c.open[e.ID()] = thread{e.Handle, e.Conversation}
		}
		for _, kept := range job.Contexts(&e) {
			if c.namesRow(e.Handle, kept.Bytes) {
				c.readers[e.ID()] = true
			}
		}
	default:
	}
}

var rowKeyLength = len(events.RowKey(""))

// namesRow reports whether data has the id of one of her rows, which is KIND-KEY.
func (c *CopySearch) namesRow(seat string, data []byte) bool {
	keys := c.rows[seat]
	for part := range bytes.SplitSeq(data, []byte("-")) {
		if len(part) >= rowKeyLength && keys[string(part[:rowKeyLength])] {
			return true
		}
	}
	return false
}

// Copies returns what was found.
func (c *CopySearch) Copies() *erasure.Copies {
	jobs := map[thread][]string{}
	for id, in := range c.open {
		jobs[in] = append(jobs[in], id)
		if c.readers[id] {
			c.holding[in] = true
		}
	}

	var all []erasure.Copy
	for in := range c.holding {
		if in.conversation != "" {
			all = append(all, erasure.Copy{Seat: in.seat, Conversation: in.conversation, Shared: c.hers[in], Jobs: distinct(jobs[in])})
		}
	}
	slices.SortFunc(all, func(a, b erasure.Copy) int {
		return cmp.Or(len(b.Jobs)-len(a.Jobs), cmp.Compare(a.Seat, b.Seat), cmp.Compare(a.Conversation, b.Conversation))
	})
	listed := min(len(all), maxCopies)

	return &erasure.Copies{Conversations: all[:listed], More: len(all) - listed}
}
