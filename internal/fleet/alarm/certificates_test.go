package alarm_test

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
)

// expiryLines counts the lines of a node's log about its certificates.
type expiryLines struct {
	slog.Handler
	n atomic.Int64
}

func (*expiryLines) Enabled(context.Context, slog.Level) bool { return true }

func (l *expiryLines) Handle(_ context.Context, r slog.Record) error {
	if r.Message == "certificate_expires" {
		l.n.Add(1)
	}

	return nil
}

// certified starts a node that uses these certificates.
func (f *fleet) certified(node string, inUse ...certs.Expiry) (_ *alarm.Board, _ *expiryLines, stop func()) {
	lines := &expiryLines{Handler: slog.DiscardHandler}
	b := &alarm.Board{
		Node: node, Log: slog.New(lines),
		Removed: never, Calls: func() []alarm.Call { return nil },
	}
	b.Cell.Broker = f.Conn
	b.Cell.Name = "alarms"
	b.Cell.Gate = f.gate

	ctx, stop := context.WithCancel(f.t.Context())
	go b.Run(ctx)
	go b.WatchCertificates(ctx, func() []certs.Expiry { return inUse })

	return b, lines, stop
}

// The alarm outlasts the other ends of alarms, and ends with the restart that takes up the renewed file.
func TestTheAlarmOfACertificate(t *testing.T) {
	inFleet(t, func(f *fleet) {
		ca := certs.Expiry{Key: certs.StreamCA, At: time.Now().Add(24 * time.Hour), NeedsRestart: true}
		good := certs.Expiry{Key: certs.StreamCA, At: time.Now().AddDate(5, 0, 0)}
		const advice = " on 2000-01-02 00:00 UTC; the file is renewed already, so restart this node"

		_, lines, stop := f.certified("a", ca)
		b, _, _ := f.certified("b", good)
		f.shows(b, "its certificate in stream.tls.ca expires"+advice)
		raised, _ := b.Recent()

		f.Advance(25 * time.Hour)
		f.shows(b, "its certificate in stream.tls.ca expired"+advice)
		if now, _ := b.Recent(); !now[0].Since.Equal(raised[0].Since) || now[0].Count > 800 || lines.n.Load() != 2 {
			f.t.Errorf("got %+v and %d lines, want one unbroken alarm that is seldom written, and a line a day", now[0], lines.n.Load())
		}

		if err := b.MarkSeen(f.t.Context(), "certificate/a/stream.tls.ca", "ada"); err != nil {
			f.t.Fatal(err)
		}
		f.Advance(10 * time.Second)
		f.shows(b, "its certificate in stream.tls.ca expired"+advice)

		stop()
		_, _, stop = f.certified("a", good)
		f.shows(b, "")

		// It also ends if the key has left the node file.
		stop()
		_, _, stop = f.certified("a", ca)
		f.shows(b, "its certificate in stream.tls.ca expired"+advice)
		stop()
		f.certified("a")
		f.shows(b, "")
	})
}

func TestARenewalEndsTheAlarmOfACertificateWithoutARestart(t *testing.T) {
	inFleet(t, func(f *fleet) {
		var yearsLeft atomic.Int64
		start := time.Now()
		b := f.board("a")
		go b.WatchCertificates(f.t.Context(), func() []certs.Expiry {
			return []certs.Expiry{{Key: certs.APICert, At: start.AddDate(int(yearsLeft.Load()), 0, 1)}}
		})
		f.shows(b, "its certificate in api.tls.cert expires on 2000-01-02 00:00 UTC; renew it with `tenure init DIR --renew` or at its issuer, then copy it to the node")

		yearsLeft.Store(5)
		f.Advance(10 * time.Second)
		f.shows(b, "")
	})
}
