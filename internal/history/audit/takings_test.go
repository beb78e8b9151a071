package audit_test

import (
	"github.com/seat-tenure/tenure/events"
)

// taking returns the job by which ada has the conversation c, with the mail that it keeps.
func (s *shop) taking(mail ...string) job {
	return with(s.request(), func(j *job) {
		j.Key, j.Kind, j.Conversation, j.Tool, j.Args = events.RowKey("taking"), events.JobConversation, "c", "", events.JobData{}
		j.Taking = &events.JobTaking{}
		for i, id := range mail {
			j.Taking.Messages = append(j.Taking.Messages, events.JobMessage{N: i + 1, ID: id, Seq: 1})
		}
	})
}

// agentCall returns the beginning of a call that nobody has approved.
func (s *shop) agentCall(mail string) events.CallBegun {
	e := s.callRow("r")
	e.Run, e.EventIDs = "run-"+mail, []string{mail}
	_, e.Key, _ = e.OutsideCall.ID().Split()
	return e
}
