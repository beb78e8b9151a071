package jobhost_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/turn"
)

// unstored notes the last record that was to be stored.
type unstored struct {
	jobhost.Records
	queued, last job.Record
}

func (r *unstored) Jobs(string) []*job.Record { return []*job.Record{&r.queued} }

func (r *unstored) StoreJob(_ context.Context, j job.Record, _ string) (uint64, error) {
	r.last = j
	return 0, events.ErrBusy
}

type erasingHers struct{ turn.Erasures }

func (erasingHers) ErasingChain(chain string) bool { return chain == "hers" }

func TestPlacingNeedsRoomAndACustomer(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(`company: {name: A}
roles: [{handle: dev, runner: {exec: [a]}, confine: bwrap, network: none, sandbox: {command: [a], model_provider: openai}}]`))
	if err != nil {
		t.Fatal(err)
	}

	for chain, want := range map[string]struct {
		tokens  int64
		unknown error
		stored  events.JobState
	}{
		"launched": {1, nil, events.JobRunning},
		"used up":  {0, nil, events.JobStuck},
		"unknown":  {0, errors.New("no leader"), ""},
		"hers":     {1, nil, ""},
	} {
		records := &unstored{queued: job.Enqueue(job.Record{Kind: events.JobSandbox, Spec: c.Roles[0].Sandbox, Baggage: events.Baggage{Chain: chain}}, time.Now())}
		jobhost.PlaceOnce(t.Context(), "dev", &jobhost.Deps{
			Shell: commands.New(noLog{}, events.Subjects{}, ""), Records: records, Worker: &turn.Worker{Erasures: erasingHers{}}, Changed: func(string) {},
			Company:   func() company.Company { return c },
			MayLaunch: func(context.Context, string) error { return nil },
			Room: func(context.Context, job.Record) (budget.Headroom, error) {
				return budget.Headroom{Tokens: want.tokens, MicroUSD: 1}, want.unknown
			},
		})

		if records.last.State != want.stored {
			t.Errorf("%s: stored %+v", chain, records.last)
		}
	}
}

type fullSeat struct{ turn.Calls }

func (fullSeat) Call(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
	return nil, jobhost.ErrFull
}

func TestTheRunnerAnswersATaskTooMany(t *testing.T) {
	reply, err := jobhost.Runner{Prompt: "Work."}.Run(t.Context(), turn.Request{}, fullSeat{})
	if err != nil || !strings.Contains(string(reply.JSON), "Too many tasks") {
		t.Errorf("got %s, %v", reply.JSON, err)
	}
}

// noLog is the log of a shell that neither reads nor writes.
type noLog struct{ commands.Log }

func (noLog) EpochFloor() uint64      { return 0 }
func (noLog) LeaseTTL() time.Duration { return 0 }
