package notify_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// approvedJob is a fleet with one job, which ada has approved on a card. Edits of the card hang.
type approvedJob struct {
	notify.Editor
	notify.Jobs
	erased atomic.Bool
	edits  chan edit
}

type edit struct {
	card  string
	ended <-chan struct{}
}

func (*approvedJob) LastNotices(_ context.Context, handle string) (notify.Record, uint64, error) {
	card := events.Notice{ID: "n", From: "desk", Via: company.ViaSlack, Done: true, Message: "m", Jobs: []events.NoticeJob{{Seat: "desk", Job: "j"}}}
	return notify.Record{Handle: handle, Notices: []events.Notice{card}}, 1, nil
}

func (*approvedJob) RecordNotices(context.Context, notify.Record, uint64) error { return nil }
func (*approvedJob) Summaries(context.Context) ([]*job.Summary, error)          { return nil, nil }

func (f *approvedJob) Get(context.Context, string, string) (job.Record, error) {
	if f.erased.Load() {
		return job.Record{}, nil
	}
	return job.Record{Kind: events.JobApproval, Tool: "shop__refund", Approved: true}, nil
}

func (*approvedJob) Load(_ context.Context, j job.Record, _ events.JobData) ([]byte, error) {
	if j.Kind == "" {
		return nil, nil
	}
	return []byte(`{"order":"A-17"}`), nil
}

func (f *approvedJob) Edit(ctx context.Context, _ string, p channel.Post) (gone bool, _ error) {
	f.edits <- edit{fmt.Sprint(*p.Card), ctx.Done()}
	<-ctx.Done()
	return false, ctx.Err()
}

func (f *approvedJob) service(t *testing.T, log *slog.Logger) *notify.Service {
	c, err := company.Parse("", []byte(`{company: {name: Shop, notices_from: desk}, roles: [{handle: ada, kind: human, slack_user: UADA},
		{handle: desk, runner: {echo: {}}, slack: {token: t, app_token: a, allow: []}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	return &notify.Service{
		Sender: &notify.Sender{Company: func() company.Company { return c }, Slack: f}, Records: f, Jobs: f, Log: log,
		Explainer: func(string) notify.Explainer { return nil }, // a job that is decided needs none
		Sends:     func(string) bool { return true },
	}
}

func TestAnEditThatShowsAnErasedJobIsStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &approvedJob{edits: make(chan edit)}
		s := f.service(t, slog.New(slog.DiscardHandler))
		go s.Run(t.Context())
		first, began := <-f.edits, time.Now()
		f.erased.Store(true)
		s.StopEdits()
		<-first.ended
		if !strings.Contains(first.card, "A-17") || time.Since(began) > 0 {
			t.Errorf("the edit to %s ended after %s", first.card, time.Since(began))
		}
		if again := <-f.edits; strings.Contains(again.card, "A-17") {
			t.Errorf("the next edit shows %s", again.card)
		}
	})
}

func TestAnIgnoredPressLogsNoSender(t *testing.T) {
	var log strings.Builder
	s := new(approvedJob).service(t, slog.New(slog.NewTextHandler(&log, nil)))
	err := s.Press(t.Context(), channel.Press{Seat: "desk", Sender: "slack:UKIM", Ref: "n/0", Verb: channel.VerbApprove})
	if got := log.String(); err != nil || strings.Contains(got, "UKIM") || !strings.Contains(got, "sender="+events.RowKey("slack:UKIM")) {
		t.Errorf("logged %s: %v", got, err)
	}
}
