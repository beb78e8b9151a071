package audit

import (
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// lastCall is the newest call that the agent began for some mail.
type lastCall struct {
	seq  uint64
	tool string
}

// taking is what the auditor knows of a conversation while a person has it. A call does not name its conversation, but
// its mail: that is either kept by the taking, or resumes a job of the conversation.
type taking struct {
	conversation string
	kept         map[string]bool // the ids of its mail
	began        uint64          // the position of the first version that was seen
}

// taking checks a version of a job that gives a conversation to a person. wasOver says that an earlier one had given it back.
func (a *Auditor) taking(seq uint64, j job.Record, wasOver bool) {
	m, name := a.memory(j.Handle), events.SeatLease(j.Handle)
	if !job.Taken(j) {
		delete(m.takings, j.Key)
		return
	}
	if wasOver {
		a.violation(name, RuleTaken, "%s has its conversation again, after it had given it back", j.ID())
	}
	t := m.takings[j.Key]
	if t == nil {
		t = &taking{conversation: j.Conversation, kept: map[string]bool{}, began: seq}
		m.takings[j.Key] = t
	}
	for _, kept := range j.Taking.Messages {
		if c := m.called[kept.ID]; c.seq > t.began && !t.kept[kept.ID] {
			a.violation(name, RuleTaken, "the agent began a call of %s while a person had the conversation of %s", c.tool, j.ID())
		}
		t.kept[kept.ID] = true
	}
}

// callWhileTaken checks that the agent begins no call in a conversation that a person has.
func (a *Auditor) callWhileTaken(seq uint64, e events.CallBegun) {
	if strings.HasSuffix(e.Run, approvedRun) {
		return
	}
	m := a.memory(e.Handle)
	for _, key := range slices.Sorted(maps.Keys(m.takings)) {
		t := m.takings[key]
		for _, mail := range e.EventIDs {
			m.called[mail] = lastCall{seq, e.Tool} // a taking may keep that mail later
			resumed, _ := events.JobKey(strings.TrimSuffix(mail, job.FinishedID("")))
			if h := m.jobs[resumed]; t.kept[mail] || h != nil && h.conversation == t.conversation {
				a.violation(events.SeatLease(e.Handle), RuleTaken, "the agent began a call of %s while a person had the conversation of %s", e.Tool, job.Record{Key: key}.ID())
				return
			}
		}
	}
}
