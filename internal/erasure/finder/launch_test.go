package finder_test

import (
	"math/rand/v2"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func (s *store) launch(whose, job, sender string, mail []string, others ...string) {
	s.add(whose, events.StreamTurns, events.LaunchRecorded{
		Handle: "dev", Key: events.RowKey(job), Work: "w", Launch: "l", Steps: []events.TurnStep{{Text: `,"steps":[`}},
		TurnAttempt: events.TurnAttempt{
			Run: job, Epoch: 1, Owner: "a:00000000", WorkKey: "w", EventIDs: mail, Sender: sender, Others: others, Chains: []string{"chain-" + mail[0]},
		},
	})
}

// The jobs' records have expired. She has joined two jobs of his, whose first steps cannot name her.
func TestSearchFindsAllStepsOfAJobThatSheJoined(t *testing.T) {
	t.Parallel()
	const her, him = "chat:zelda", "chat:boris"

	for seed := range uint64(8) {
		s := newStore()
		s.turn(him, "dev", "m1", him, "his", "", "chain-m1")
		s.launch(her, "named", him, []string{"m1"})
		s.launch(her, "named", him, []string{"m1", "m2"}, her)

		s.turn(her, "dev", "m4", her, "hers", "", "chain-m4")
		s.launch(her, "by mail", him, []string{"m3"})
		s.launch(her, "by mail", him, []string{"m3", "m4"})

		s.launch(her, "own", her, []string{"m5"})
		s.launch(him, "his", him, []string{"m6"})

		_, found, _ := s.search(t, rand.New(rand.NewPCG(seed, 1)), nil, events.EraseSender, her)
		s.expect(t, found, her)
	}
}
