package mailid_test

import (
	"math/rand/v2"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
)

const (
	unknown   = mailid.Unknown
	free      = mailid.Free
	own       = mailid.Own
	contested = mailid.Contested
	taken     = mailid.Taken
)

// places are the verdicts of completed, kept, parked and waiting mail.
type places [4]mailid.Verdict

func (p places) whose() mailid.Verdict {
	return mailid.Whose(mailid.Evidence{Completed: p[0], Kept: p[1], Parked: p[2], Waiting: p[3]})
}

func TestWhoseAnIDIs(t *testing.T) {
	for name, c := range map[string]struct {
		found places
		want  mailid.Verdict
	}{
		"nothing was read":                     {places{}, unknown},
		"no mail has it":                       {places{free, free, free, free}, free},
		"the inbox was not read":               {places{free, free, free, unknown}, unknown},
		"a repeat of completed mail":           {places{own}, own},
		"another's completion":                 {places{taken, own, own, own}, taken},
		"a completion outranks all":            {places{own, taken, taken, taken}, own},
		"a replay is kept, the first parked":   {places{free, own, taken, taken}, own},
		"the same, for the first sender":       {places{free, taken, own, own}, taken},
		"another's parked mail":                {places{free, free, taken, own}, taken},
		"another waits with my parked id":      {places{free, free, own, taken}, own},
		"another waits ahead":                  {places{free, free, free, taken}, taken},
		"the same, and the ledger is not read": {places{unknown, free, free, taken}, contested},
		"first in the inbox, but DEAD is not":  {places{free, free, unknown, own}, unknown},
	} {
		if got := c.found.whose(); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestWhatAVerdictMeans(t *testing.T) {
	for v, want := range map[mailid.Verdict][2]bool{unknown: {}, free: {}, own: {true, false}, contested: {true, true}, taken: {true, true}} {
		if got := [2]bool{v.Claimed(), v.Foreign()}; got != want {
			t.Errorf("verdict %d is claimed and foreign: %v, want %v", v, got, want)
		}
	}
}

// Each round puts the mail of random owners into the places. Then every owner asks, and can read only some places.
func TestNoGapInTheEvidenceGivesAnIDToAnother(t *testing.T) {
	owners := []mailid.Owner{{}, {Sender: "app:ann"}, {Sender: "app:ann", Conversation: "c"}, {Sender: "app:ben", Conversation: "c"}}
	const seed = 140
	random := rand.New(rand.NewPCG(seed, 0))

	for round := range 5000 {
		var mail [4]*mailid.Owner
		var rightful *mailid.Owner
		for i := 3; i >= 0; i-- {
			if random.IntN(3) == 0 {
				mail[i] = &owners[random.IntN(len(owners))]
				rightful = mail[i]
			}
		}

		for _, asker := range owners {
			truth := free
			if rightful != nil {
				truth = map[bool]mailid.Verdict{true: own, false: taken}[*rightful == asker]
			}

			all := verdictsFor(asker, mail)
			some := all
			for i := range some {
				if random.IntN(3) == 0 {
					some[i] = unknown
				}
			}

			got := some.whose()
			certain := got != unknown && got != contested
			if all.whose() != truth || (certain && got != truth) {
				t.Fatalf("seed %d, round %d: %v gives %d and %v gives %d, but the truth is %d", seed, round, all, all.whose(), some, got, truth)
			}
		}
	}
}

func verdictsFor(asker mailid.Owner, mail [4]*mailid.Owner) (found places) {
	for i, first := range mail {
		switch {
		case first == nil:
			found[i] = asker.Against(mailid.Owner{}, false)
		case i == 0:
			found[i] = asker.AgainstRecord(nil, events.TurnCompleted{
				EventID: "7", Origins: map[string]events.MailOrigin{"7": {Sender: first.Sender}},
				Detail: &events.TurnDetail{Conversation: first.Conversation},
			})
		default:
			found[i] = asker.Against(*first, true)
		}
	}

	return found
}
