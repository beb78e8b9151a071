package knowledge

import (
	"cmp"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// Called is a call that reached outside, or may have, for work that is not done.
type Called struct {
	events.OutsideCall
	Row     Row
	Outcome events.CallOutcome
	Value   []byte
	Why     string
}

// called reads the row of a call.
func called(r Row) Called {
	switch e := r.Event.(type) {
	case events.CallBegun:
		return Called{OutsideCall: e.OutsideCall, Row: r, Outcome: events.CallUnknown}
	case events.CallReturned:
		if erasure.IsBlank(e) && e.Ended.IsZero() {
			e.Outcome = events.CallUnknown
		}
		return Called{OutsideCall: e.OutsideCall, Row: r, Outcome: e.Outcome, Value: e.Value, Why: e.Why}
	}
	return Called{}
}

// Calls lists the calls on record for any of this mail, in the order in which they were made. Without mail
// it lists all.
func (s *Seat) Calls(mail ...string) []Called {
	if len(mail) == 0 {
		return s.inOrder(s.calls)
	}
	return s.CallsIn("", mail)
}

// CallsIn lists the calls on record that have this Thread or are for any of this mail, in the order in which they were made.
func (s *Seat) CallsIn(thread string, mail []string) []Called {
	return s.inOrder(s.callsWith(callKeys(thread, mail)))
}

func (s *Seat) inOrder(ids map[events.RowID]bool) (all []Called) {
	for id := range ids {
		all = append(all, called(s.rows[id]))
	}
	slices.SortFunc(all, func(a, b Called) int { return cmp.Compare(a.begun(), b.begun()) })
	return all
}

// begun is the position at which the call was recorded.
func (c Called) begun() uint64 {
	if e, is := c.Row.Event.(events.CallReturned); is {
		return e.Prev
	}
	return c.Row.Seq
}

// Settled lists the calls that need no record of their own once an episode about this mail has them: none of
// their mail is open.
func (s *Seat) Settled(mail []string) []Called {
	return slices.DeleteFunc(s.Calls(mail...), func(c Called) bool {
		return slices.ContainsFunc(c.EventIDs, func(id string) bool { return !slices.Contains(mail, id) && !s.worked(id) })
	})
}

// MailOf lists the mail that a turn was about, or the turns of a summary.
func (s *Seat) MailOf(episode events.RowID) (mail []string) {
	for _, id := range slices.Concat(s.beneath(s.newest(episode)), []events.RowID{episode}) {
		e, _ := s.newest(id).Event.(events.EpisodeRecorded)
		mail = append(mail, e.EventIDs...)
	}
	return mail
}

// callsOf lists the records of the calls that a turn made, or the turns of a summary. Few turns have any left.
func (s *Seat) callsOf(episode Row) (calls []events.RowID) {
	mail := s.MailOf(episode.ID)
	if len(mail) == 0 {
		return nil
	}
	for _, c := range s.Settled(mail) {
		calls = append(calls, c.ID())
	}
	return calls
}

// Finished lists the calls that need no record once their work is done: their turn is forgotten, or its episode
// has them, or it has only later ones because there were too many. If two nodes did the same work, the episode has the
// calls of only one of them, so the records of the other's calls stay. A record that an erasure has blanked may be newer
// than the episode, and is always listed.
func (s *Seat) Finished() []Called {
	if len(s.calls) == 0 {
		return nil
	}
	has := map[uint64]bool{}
	for _, rows := range []map[events.RowID]Row{s.merged, s.rows} {
		for _, r := range rows {
			e, _ := r.Event.(events.EpisodeRecorded)
			for _, c := range e.Calls {
				has[c.Begun] = true
			}
		}
	}
	return slices.DeleteFunc(s.Calls(), func(c Called) bool {
		made := c.Row.Event.Row().Origin
		turn := events.NewRowID(events.KindEpisode, made.WorkKey+made.Run) // one of the two is empty
		e, _ := s.newest(turn).Event.(events.EpisodeRecorded)
		left := len(e.Calls) > 0 && c.begun() < e.Calls[0].Begun
		return !has[c.begun()] && !left && !erasure.IsBlank(c.Row.Event) && !s.newest(s.summary(turn)).Forgotten()
	})
}

// worked reports whether the seat remembers a turn about that mail.
func (s *Seat) worked(mail string) bool {
	for _, r := range s.rows {
		if e, is := r.Event.(events.EpisodeRecorded); is && slices.Contains(e.EventIDs, mail) {
			return true
		}
	}
	return false
}

// Done is what an episode keeps of the call.
func (c Called) Done() events.CallDone {
	d := events.CallDone{Tool: c.Tool, Outcome: c.Outcome, Began: c.Began, Epoch: c.Row.Epoch, Begun: c.begun(), To: c.Recipient()}
	if e, is := c.Row.Event.(events.CallReturned); is {
		d.Ended = e.Ended
		d.Replayed = e.Replayed
	}
	return d
}
