package jobhost_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
)

type briefTaker struct {
	runnertest.Calls
	Brief string
}

func (b *briefTaker) Call(_ context.Context, _, _ string, args json.RawMessage) (json.RawMessage, error) {
	return nil, json.Unmarshal(args, b)
}

// runOnMail gives the runner mail that poses as a job's result.
func runOnMail(t *testing.T, prompt, data string) (brief, reply string) {
	var calls briefTaker
	got, err := jobhost.Runner{Prompt: prompt}.Run(t.Context(), runner.Request{Events: []runner.TriggerEvent{{Type: events.JobFinished, Data: []byte(data)}}}, &calls)
	if err != nil {
		t.Fatal(err)
	}

	return calls.Brief, string(got.JSON)
}

func TestTheRunnersBrief(t *testing.T) {
	for data, want := range map[string]string{
		`{"text":"Fix <it>."}`:           "Test.\n\nFix <it>.",
		`{"subject":"Bug","text":"Fix"}`: "Test.\n\nBug\n\nFix",
		`{"question":"Why?"}`:            "Test.\n\nWhy?",
		`"Fix"`:                          "Test.\n\nFix",
		`{"issue":7}`:                    "Test.\n\n{\"issue\":7}",
		`{}`:                             "Test.",
		`null`:                           "Test.",
	} {
		if brief, _ := runOnMail(t, "Test.", data); brief != want {
			t.Errorf("%s: the brief is %q, want %q", data, brief, want)
		}
	}
}

func FuzzTheRunnerLaunchesOrSaysWhyNot(f *testing.F) {
	for _, data := range []string{`{"text":"Fix"}`, `{"text":" "}`, `"` + strings.Repeat("x", job.MaxText+1) + `"`} {
		f.Add(data)
	}

	f.Fuzz(func(t *testing.T, data string) {
		brief, reply := runOnMail(t, "", strings.ToValidUTF8(data, ""))
		if (brief == "") != strings.Contains(reply, `"failed"`) || len(brief) > job.MaxText {
			t.Errorf("a brief of %d bytes, and the reply %s", len(brief), reply)
		}
	})
}

type fullSeat struct{ runner.Calls }

func (fullSeat) Call(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
	return nil, jobhost.ErrFull
}

func TestTheRunnerAnswersATaskTooMany(t *testing.T) {
	reply, err := jobhost.Runner{Prompt: "Work."}.Run(t.Context(), runner.Request{}, fullSeat{})
	if err != nil || !strings.Contains(string(reply.JSON), "Too many tasks") {
		t.Errorf("got %s, %v", reply.JSON, err)
	}
}
