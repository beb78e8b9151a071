package finder

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// mailAndChains returns the links of the mail and the chains that a message names.
func (t Trace) mailAndChains() (all []link) {
	for _, id := range t.Mail {
		all = append(all, mailLink(events.MailToken(t.Seat, id)))
	}
	for _, chain := range t.Chains {
		all = append(all, chainLink(events.ChainToken(chain)))
	}
	return all
}

// share notes that another customer has a share in the mail and the chains of a message.
func (s *Search) share(t Trace) {
	for _, l := range t.mailAndChains() {
		s.strangers[s.hash(l)] = true
	}
}

func (s *Search) shared(t Trace) bool {
	return slices.ContainsFunc(t.mailAndChains(), func(l link) bool { return s.strangers[s.hash(l)] })
}

// markSharedJobs sets SharedJob in what was found. A job names one sender and one chain. So a job that follows from shared
// work, on its seat or a colleague's, is known only by the chain of that work.
func (s *Search) markSharedJobs() {
	for _, c := range s.found {
		if s.shared(c.Trace) {
			s.share(c.Trace)
		}
	}
	for _, c := range s.found {
		if c.Place == streams.Jobs && s.shared(c.Trace) {
			c.SharedJob = c.work[0]
		}
	}
}
