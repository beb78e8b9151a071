package finder_test

import (
	"math/rand/v2"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/requester"
)

// No chain leads to these messages, as after a replay, or once her own turns have expired.
func TestSearchFindsHerAsAColleaguesRequester(t *testing.T) {
	t.Parallel()
	s := newStore()
	for _, sender := range []string{"slack:U1", "slack:U2"} {
		who, work := events.Requester{Sender: sender, Channel: "slack"}, "work-"+sender
		w, err := events.EncodeMail(searchSubjects, events.Mail{
			Handle: "billing", Mailbox: events.Inbox, ID: "mail-" + sender, Type: events.A2AMessage, Source: "support", Data: []byte("1"),
		}, "1")
		requester.Write(w.Header, who)
		s.put(sender, events.StreamMail, w, err)
		s.add(sender, events.StreamTurns, events.TurnRecorded{
			Handle: "store", Thread: "t", Work: events.TurnToken(work), Part: events.PartEnded,
			TurnAttempt: events.TurnAttempt{Run: "1", Epoch: 1, Owner: "a:00000000", WorkKey: work, Sender: "support"},
			Steps:       []events.TurnStep{{Number: 1, Kind: events.StepStarted, Requester: who}, {Number: 2, Kind: events.StepEnded}},
		})
		s.add(sender, events.StreamMemories, events.JobRecorded{
			Handle: "depot", Key: events.RowKey(sender), Epoch: 1, Owner: "a:00000000", Kind: events.JobContinuation, State: events.JobWaiting,
			Change: "c", Awaits: "answer", Sender: "support", Baggage: events.Baggage{Requester: who},
		})
	}
	_, found, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, "slack:U1")
	s.expect(t, found, "slack:U1")
}
