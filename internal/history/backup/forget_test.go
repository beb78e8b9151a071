package backup_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

func TestForgottenTurnsReturnWithoutSessionsAndFiles(t *testing.T) {
	bubble(t, func(f *fleet) {
		ctx := f.t.Context()
		f.start("a", twoSeats)
		leveltest.Raise(f.t, f.Conn)
		f.Advance(time.Second)
		f.work("ping", "kept", "{}")
		f.work("ping", "gone", "{}")
		stays := map[blob.Group]bool{
			{Kind: blob.Sessions, Seat: "ping", ID: session.Name("", "gone")}:                 false,
			{Kind: blob.Attachments, Seat: "ping", Scope: "sender:a", ID: "gone"}:             false,
			{Kind: blob.Sessions, Seat: "ping", ID: session.Name("", "kept")}:                 true,
			{Kind: blob.Sessions, Seat: "ping", Scope: "other", ID: session.Name("", "gone")}: true,
			{Kind: blob.Attachments, Seat: "ping", ID: "kept"}:                                true,
			{Kind: blob.Attachments, Seat: "pong", ID: "gone"}:                                true,
		}
		for g := range stays {
			f.check((&blob.Store{Broker: f.Conn}).Put(ctx, g, "small", []byte("x")))
		}
		// The newest messages of the stream are omitted.
		last := blob.Group{Kind: blob.Attachments, Seat: "ping", ID: "gone"}
		f.check((&blob.Store{Broker: f.Conn}).Put(ctx, last, "large", bytes.Repeat([]byte("x"), 300_000)))
		launches := map[string]events.LaunchRecorded{}
		for _, id := range []string{"kept", "gone"} {
			done := f.await("ping", id)
			launches[id] = events.LaunchRecorded{
				Handle: "ping", Key: events.RowKey(id), Work: events.TurnToken(done.WorkKey), Launch: "l", Copied: events.LaunchCopied{Number: 1},
				TurnAttempt: events.TurnAttempt{Run: id, Epoch: done.Epoch, Owner: done.Owner, WorkKey: done.WorkKey},
			}
			holder := commands.New(broker.NewLog(f.Conn), f.Subjects, done.Owner)
			f.check(holder.AppendTurns(ctx, []events.Write{must(holder.TurnWrite(launches[id]))}))
		}

		f.Advance(time.Second) // until their steps are stored
		file := f.backup()
		f.operate(operation.ForgetMemory{Handle: "ping", Row: events.NewRowID(events.KindEpisode, f.await("ping", "gone").WorkKey)})

		restored := blob.Store{Broker: f.restore(file, gunzip(f.backup())).Conn}
		for g, want := range stays {
			if _, err := restored.Get(ctx, g, "small"); want && err != nil || !want && !errors.Is(err, events.ErrNotFound) {
				f.t.Errorf("%+v: got %v, want it restored: %t", g, err, want)
			}
		}
		records := steps.Reader{Stream: restored.Broker.Stream(events.StreamTurns), Subjects: f.Subjects, Keep: func() time.Duration { return time.Hour }}
		if kept, gone := must(records.Mail(ctx, "ping", "kept")), must(records.Mail(ctx, "ping", "gone")); len(kept) != 1 || len(gone) != 0 {
			f.t.Errorf("restored %d records of the turn that is kept, and %d of the forgotten one", len(kept), len(gone))
		}
		if kept, gone := must(records.Copied(ctx, launches["kept"])), must(records.Copied(ctx, launches["gone"])); kept.Number != 1 || gone.Number != 0 {
			f.t.Errorf("restored %+v of the launch that is kept, and %+v of the forgotten one", kept, gone)
		}
		if info := must(restored.Broker.Stream(events.StreamBlobs).Info(ctx)); info.Bytes > 100_000 {
			f.t.Errorf("%d bytes were restored", info.Bytes)
		}
	})
}
