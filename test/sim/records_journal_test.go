package sim_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const (
	journalRunner    = ", supervisor: ada, runner: {exec: [journaled], model_provider: openai}"
	journalRounds    = 5
	momentsOfJournal = 4 * journalRounds // before and after each request and each call
)

// journaled stands for a program with a journal, and for the proxy of its model. In each round it asks the model, with all that
// it has read, and orders an item in the model's words. The model never gives the same answer twice, so a lost answer changes
// the order's arguments.
type journaled struct {
	*shopFleet
	node *nodetest.Node
}

func (journaled) Traits() runner.Traits { return runner.Traits{Resumes: true, Journals: true} }

func (p journaled) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	mail := req.Events[0].Conversation
	var read string // it does not name the mail, so all mail begins with the same request
	for round := range journalRounds {
		answer, err := p.ask(ctx, req, read)
		if err != nil {
			return runner.Reply{}, err
		}
		if !strings.HasPrefix(answer, mail+events.DigestAll(read)) {
			p.t.Errorf("%s has got the answer %s, which was given to other mail or to another request", mail, answer)
		}

		result, err := calls.Call(ctx, "1", "order", fmt.Appendf(nil, `{"item":"%s/%d","memo":%q}`, mail, round, answer))
		if errors.Is(err, runner.ErrFenced) || calls.Suspended() {
			return runner.Reply{}, err
		}
		read += answer + string(result)
	}

	return runner.InWords("done"), ctx.Err()
}

func (p journaled) ask(ctx context.Context, req runner.Request, question string) (string, error) {
	if s, found := req.Journal.Replay(question); found {
		return string(s.Body), nil
	}

	req.Journal.Trust()
	req.Journal.AwaitAnswers(ctx)
	if pass(ctx, 50*time.Millisecond) != nil || !p.reach(p.node, "before the request") {
		return "", errNobody
	}
	answer := fmt.Sprint(req.Events[0].Conversation, events.DigestAll(question), "/", p.asked.Add(1))
	if !p.reach(p.node, "after the request") {
		return "", errNobody
	}
	req.Journal.Record(question, events.TurnStep{Kind: events.StepAnswer, Body: []byte(answer)})

	return answer, nil
}

// A program is killed at each moment in turn.
func TestAJournalGoesOnAfterEachStep(t *testing.T) {
	for moment := 1; moment <= momentsOfJournal; moment++ {
		if testing.Short() && moment > 4 && moment < momentsOfJournal-3 {
			continue
		}
		t.Run(fmt.Sprint(moment), func(t *testing.T) {
			inShop(t, llm.ChatCompletions, "ab", "", journalRunner, doesCalls, func(t *testing.T, s *shopFleet) {
				s.atMoment(moment, s.kill)
				s.write("m", "chat:ada", "m", "order")
				first, last := s.awaitDecided("m", s.unsold)

				paid := int64(journalRounds)
				if moment%4 == 2 { // the answer was on its way
					paid++
				}
				unknown := moment%4 == 3 || moment%4 == 0 // between the call's row and its result
				if s.asked.Load() != paid || (first.Next != "") != unknown {
					t.Errorf("%d requests, want %d; the turn that waits for a person is %q", s.asked.Load(), paid, first.Next)
				}
				if sold := s.sales(); last.Outcome != events.OutcomeDone || repeated(sold) || len(sold) != journalRounds {
					t.Errorf("%s: %s; the shop sold %v", last.Outcome, last.Why, sold)
				}
			})
		})
	}
}

// Two mails with the same words meet the faults of breakHolders.
func TestSeedsReplayJournalsBesideAFormerHolder(t *testing.T) {
	mails := []string{"m", "n"}
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			inShop(t, llm.ChatCompletions, "abcd", "", journalRunner, doesCalls, func(t *testing.T, s *shopFleet) {
				faults, late := s.breakHolders(drawFor(n, "journal"), int64(len(mails))*momentsOfJournal)
				for _, id := range mails {
					s.write(id, "chat:ada", id, "order")
				}
				for _, id := range mails {
					if _, last := s.awaitDecided(id, s.unsoldAfter(late)); last.Outcome != events.OutcomeDone {
						t.Errorf("%s is %s: %s", id, last.Outcome, last.Why)
					}
				}

				needed := len(mails) * journalRounds
				if sold := s.sales(); repeated(sold) || len(sold) != needed {
					t.Errorf("the shop sold %v", sold)
				}
				if paid := int(s.asked.Load()); paid > needed+3*faults {
					t.Errorf("%d requests, of which %d are needed, after %d faults", paid, needed, faults)
				}
			})
		})
	}
}
