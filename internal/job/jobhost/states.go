package jobhost

import "github.com/seat-tenure/tenure/events"

// States yields the kind and state of every job of the seats that this node holds.
func (h *Host) States(yield func(events.JobKind, events.JobState) bool) {
	for _, s := range h.all() {
		for _, j := range s.jobs() {
			if !yield(j.Kind, j.State) {
				return
			}
		}
	}
}

// WaitingForNodes counts the queued jobs of this node's seats that a new node could launch.
func (h *Host) WaitingForNodes() (n int) {
	for _, s := range h.all() {
		n += s.launcher.WaitingForNodes()
	}

	return n
}
