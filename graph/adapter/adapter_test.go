package adapter_test

import (
	"context"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

func TestEnded(t *testing.T) {
	for reply, want := range map[string]string{
		`"hi"`: "hi", `{"text":"hi","n":1}`: "hi", `{"text":""}`: "", `""`: "", `null`: "", ``: "", `{"total":3}`: `{"total":3}`, `[1]`: `[1]`, `{"text":7}`: `{"text":7}`,
		`{"Text":"hi"}`: `{"Text":"hi"}`, `{"TEXT":""}`: `{"TEXT":""}`, `{"text":null,"n":1}`: `{"text":null,"n":1}`, `{"text": " "}`: "",
	} {
		got := adapter.Ended(projections.Completion{Outcome: events.OutcomeDone, Reply: []byte(reply), ReplyBytes: len(reply)})
		if got != (adapter.Progress{State: outcome.Done, Text: want}) {
			t.Errorf("%s is shown as %+v", reply, got)
		}
	}
	for want, c := range map[outcome.State]projections.Completion{
		outcome.Stopped: {Outcome: events.OutcomeStopped},
		outcome.Failed:  {Outcome: events.OutcomeFailed},
	} {
		if got := adapter.Ended(c); got.State != want || got.Text == "" {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}

// unreadable is an API that cannot read a long reply from the broker.
type unreadable struct{ adapter.API }

func (unreadable) Wait(context.Context, intake.Ref, time.Duration, func(preview.Event) error) (projections.Completion, bool, error) {
	return projections.Completion{Outcome: events.OutcomeDone, ReplyBytes: projections.MaxReply + 1}, true, nil
}

func TestAMissingReplyIsNotAnEmptyOne(t *testing.T) {
	if got, err := adapter.Follow(t.Context(), unreadable{}, "desk", "m", time.Second, nil); err == nil {
		t.Errorf("got %+v", got)
	}
}
