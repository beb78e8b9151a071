package steps_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// attemptsOf reads attempts, separated by "|", with a word for each step.
func attemptsOf(story string) (all []steps.Attempt) {
	for i, words := range strings.Split(story, "|") {
		a := steps.Attempt{TurnAttempt: events.TurnAttempt{Run: fmt.Sprint(i), Owner: owner}}
		for n, word := range strings.Fields(words) {
			name, detail, _ := strings.Cut(word, ":")
			s := events.TurnStep{
				Number: n + 1, Kind: events.StepKind(name), Text: fmt.Sprint(i, ".", n+1),
				Cut: detail == "cut", Redacted: detail == "redacted", Final: detail == "final", Local: detail == "local", Approved: detail == "approved",
				Program: detail == "program",
			}
			if s.Calls, _ = strconv.Atoi(detail); detail == "error" {
				s.Error = "down"
			}
			if from, taken, is := strings.Cut(detail, "/"); is {
				s.From = from
				s.Taken, _ = strconv.Atoi(taken)
			}
			if name != "lost" {
				a.Steps = append(a.Steps, s)
			}
		}
		all = append(all, a)
	}
	return all
}

func TestResume(t *testing.T) {
	for story, want := range map[string]string{
		"started:program answer":                                  "",
		"started mail":                                            "",
		"answer:1 call answer:2 call":                             "0.1 0.2",
		"answer:1 call answer:error answer":                       "0.1 0.2 0.4",
		"answer review objection answer correction":               "0.1 0.3 0.4 0.5",
		"call:approved answer:1 call":                             "0.2 0.3",
		"answer:1 call answer:1 call:final":                       "0.1 0.2",
		"answer:1 call answer:cut":                                "0.1 0.2",
		"answer:1 call:redacted answer:1 call":                    "",
		"answer:1 call answer:1 call:local answer:1 call":         "0.1 0.2",
		"answer:1 call lost lost answer:1 call":                   "0.1 0.2",
		"answer:1 call ended:final":                               "",
		"answer:1 call | started":                                 "0.1 0.2",
		"answer:1 call | resumed:0/2 ended:final | started":       "",
		"answer:1 call answer:1 call | resumed:0/2 answer:1 call": "0.1 0.2 1.2 1.3",
		"answer:1 call | resumed:0/4 answer:1 call":               "0.1 0.2",
		"answer:1 call | resumed:7/2 answer:1 call":               "0.1 0.2",
		"answer:1 call | answer:1 call":                           "1.1 1.2",
	} {
		var got []string
		for _, s := range steps.Resume(attemptsOf(story), "b").Steps {
			got = append(got, s.Text)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: took %v, want %s", story, got, want)
		}
	}
	if p := steps.Resume(attemptsOf("answer:1 call:local"), owner.NodeID()); len(p.Steps) != 2 {
		t.Errorf("the node that made a local call took %d steps", len(p.Steps))
	}
}

func TestRoundsAreWholeAndKeepWhatAResumeWouldNotTake(t *testing.T) {
	var got []string
	for _, s := range steps.Rounds(attemptsOf("answer:1 call:redacted | resumed:0/2 answer:1 call:final answer:2 call")) {
		got = append(got, s.Text)
	}
	if want := "0.1 0.2 1.2 1.3"; strings.Join(got, " ") != want {
		t.Errorf("took %v, want %s", got, want)
	}
}

func TestCollectHandsOnStepsAndWaitsForNothing(t *testing.T) {
	var got []events.TurnStep
	r := steps.Collect(func(s events.TurnStep) { got = append(got, s) })
	r.Add(events.TurnStep{Text: "one"})
	r.Sync(t.Context())
	if len(got) != 1 || got[0].Text != "one" {
		t.Errorf("got %v", got)
	}
}

// The second attempt has no end, as after a crash.
func TestBarredRoundsAreNotResumedButInheritedOnesAre(t *testing.T) {
	all := attemptsOf("answer:1 call | resumed:0/2 answer:error answer:1 call")
	var written []events.TurnStep
	r := steps.Collect(func(s events.TurnStep) { written = append(written, s) })
	r.BarResume()
	for _, s := range all[1].Steps {
		r.Add(s)
	}
	all[1].Steps = written

	if got := steps.Resume(all, "b").Steps; len(got) != 2 || got[1].Text != "0.2" {
		t.Errorf("resumed from %+v", got)
	}
}
