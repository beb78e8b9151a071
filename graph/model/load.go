package model

import "time"

// Load is what one seat, or several together, are working on. Nodes send it to each other, so fields may be added, but
// never changed.
type Load struct {
	RunningTurns         int            `json:"running,omitempty"`
	Concurrency          *int           `json:"concurrency,omitempty"` // nil for several seats
	HeldConversations    int            `json:"held,omitempty"`
	WaitingConversations *int           `json:"waiting,omitempty"` // nil: not known
	MoreWaiting          bool           `json:"more,omitempty"`
	OldestWait           *time.Duration `json:"oldest_ns,omitempty"`
	OldestWaitSeat       *string        `json:"oldest_seat,omitempty"`
	WaitsFor             *string        `json:"waits_for,omitempty"`
	ChannelError         *string        `json:"channel_error,omitempty"`   // names its seat
	RepositoryNote       *string        `json:"repository_note,omitempty"` // nil for several seats
}

// SumLoads adds loads up. If the waiting conversations of some are not known, the sum is a lower bound, and not known
// where that would be zero.
func SumLoads(loads ...*Load) *Load {
	sum, waiting := &Load{}, 0
	for _, l := range loads {
		sum.RunningTurns += l.RunningTurns
		sum.HeldConversations += l.HeldConversations
		sum.MoreWaiting = sum.MoreWaiting || l.MoreWaiting || l.WaitingConversations == nil
		if l.WaitingConversations != nil {
			waiting += *l.WaitingConversations
		}
		if l.ChannelError != nil && (sum.ChannelError == nil || *l.ChannelError < *sum.ChannelError) {
			sum.ChannelError = l.ChannelError
		}
		if l.OldestWait != nil && (sum.OldestWait == nil || *l.OldestWait > *sum.OldestWait) {
			sum.OldestWait, sum.OldestWaitSeat, sum.WaitsFor = l.OldestWait, l.OldestWaitSeat, l.WaitsFor
		}
	}
	if waiting > 0 || !sum.MoreWaiting {
		sum.WaitingConversations = &waiting
	}
	return sum
}
