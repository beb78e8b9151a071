package adapter_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/adapter"
	"github.com/seat-tenure/tenure/projections"
)

func TestEnded(t *testing.T) {
	for reply, want := range map[string]string{
		`"hi"`: "hi", `{"text":"hi","n":1}`: "hi", `{"text":""}`: "", `""`: "", `null`: "", ``: "", `{"total":3}`: `{"total":3}`, `[1]`: `[1]`, `{"text":7}`: `{"text":7}`,
	} {
		got := adapter.Ended(projections.Completion{Outcome: events.OutcomeDone, Reply: []byte(reply), ReplyBytes: len(reply)})
		if got != (adapter.Progress{State: adapter.Done, Text: want}) {
			t.Errorf("%s is shown as %+v", reply, got)
		}
	}
	for want, c := range map[adapter.State]projections.Completion{
		adapter.Stopped: {Outcome: events.OutcomeStopped},
		adapter.Failed:  {Outcome: events.OutcomeFailed},
		adapter.TooLong: {Outcome: events.OutcomeDone, ReplyBytes: projections.MaxReply + 1},
	} {
		if got := adapter.Ended(c); got.State != want || got.Text == "" {
			t.Errorf("got %+v, want %s", got, want)
		}
	}
}
