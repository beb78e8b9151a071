package journal_test

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Attempts ask in any order, and lose or spoil any step. The nth use of a question still gets only what an nth use of it has got.
func TestAnAnswerGoesOnlyToItsQuestion(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		var earlier []steps.Attempt
		usable := map[string]bool{}
		for range 4 {
			var a steps.Attempt
			j := journal.New(journal.Fold(earlier, "n"), steps.Collect(func(s events.TurnStep) {
				s.Cut = random.IntN(8) == 0
				if lost := random.IntN(8) == 0; !lost {
					a.Steps = append(a.Steps, s)
					usable[s.Text] = !s.Cut
				}
			}))

			uses := map[string]int{}
			for range random.IntN(20) {
				question := fmt.Sprint(random.IntN(3))
				uses[question]++
				answer := fmt.Sprint(question, "#", uses[question])
				s, found := j.Replay(question)
				if found != usable[answer] || (found && s.Text != answer) {
					t.Fatalf("seed %d: %s got %q, although it is on record: %t", seed, answer, s.Text, usable[answer])
				}
				if !found {
					j.Record(question, events.TurnStep{Kind: events.StepAnswer, Text: answer})
				}
			}
			earlier = append(earlier, a)
		}
	}
}

func TestAStepOfAnotherNodeIsUsedUnlessItsEffectStayedThere(t *testing.T) {
	a := steps.Attempt{Steps: []events.TurnStep{{Digest: "local", Local: true}, {Digest: "other"}, {Digest: "secret", Redacted: true}}}
	a.Owner = "a:0123abcd"
	if here, there := journal.Fold([]steps.Attempt{a}, "a"), journal.Fold([]steps.Attempt{a}, "b"); len(here) != 2 || len(there) != 1 {
		t.Errorf("its node has %v, and another %v", here, there)
	}
}

func TestPackedAnswersComeBack(t *testing.T) {
	answer := slices.Repeat([]byte("data: {\"delta\":\"\xff\"}\n\n"), 50_000)
	packed := journal.Pack(answer)
	if back, err := journal.Unpack(packed); err != nil || !slices.Equal(back, answer) || len(packed) > steps.MaxValue {
		t.Errorf("%d bytes came back from %d: %v", len(back), len(packed), err)
	}
	if _, err := journal.Unpack(journal.Pack(make([]byte, journal.MaxBody+1))); err == nil {
		t.Error("an answer beyond the limit was unpacked")
	}
}

func TestOnlyAnAnswerThatAProgramHasReadIsASuspect(t *testing.T) {
	j := journal.New(nil, steps.Collect(func(events.TurnStep) {}))
	j.Replay("late")
	j.StopReading()
	j.Record("late", events.TurnStep{Kind: events.StepAnswer})
	late := j.Suspects()

	j.Replay("of a new program")
	j.Record("of a new program", events.TurnStep{Kind: events.StepAnswer})
	if late != "" || j.Suspects() == "" {
		t.Errorf("the suspects were %q, and then %q", late, j.Suspects())
	}
}

func TestAJobKeepsNoStepWithASecret(t *testing.T) {
	const password = "a-password-of-the-node"
	writer := steps.NewWriter(nil, slog.New(slog.DiscardHandler))
	writer.Hider = func() func(string) string { return secret.Hide(password) }
	j := journal.New(nil, writer.Begin("lead", events.TurnAttempt{}, nil))

	quoted := []byte(strconv.Quote(password))
	for question, s := range map[string]events.TurnStep{
		"input": {Input: quoted}, "output": {Output: quoted}, "error": {Error: password}, "harmless": {Tool: "read"},
	} {
		s.Kind = events.StepCall
		j.Record(question, s)
	}
	j.Suspend("wait", events.TurnStep{Tool: "wait"})

	if kept := j.Keep().Steps; len(kept) != 1 || kept[0].Tool != "read" {
		t.Errorf("the job keeps %+v", kept)
	}
}
