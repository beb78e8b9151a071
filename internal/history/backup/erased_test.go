package backup_test

import (
	"bytes"
	"crypto/rand"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// erase records an erasure that found nothing.
func (f *fleet) erase(id string) {
	f.record(events.ErasureRequested{ID: id, Kind: events.EraseSender, Subject: "s", By: "ann", Reason: "request " + id}, events.ErasureCompleted{ID: id})
}

// record appends events to FLEET.
func (f *fleet) record(all ...events.Event) {
	for _, e := range all {
		w := must(events.Encode(f.Subjects, events.Meta{ID: rand.Text(), Command: rand.Text(), Source: "op:00000000", Time: time.Now()}, e))
		must(f.Conn.Stream(events.StreamFleet).Append(f.t.Context(), w))
	}
}

func TestBackupsAndErasures(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		leveltest.Raise(f.t, f.Conn)
		f.erase("before")
		file := f.backup()

		meanwhile := sync.OnceFunc(func() { f.erase("during") })
		err := source(hooked{f.Conn, func(op string, st events.Stream) {
			if op == "append" && st == events.StreamFleet {
				meanwhile()
			}
		}}).Create(f.t.Context(), io.Discard, "ann")
		if !errcode.Is(err, errcode.BackupBusy) {
			f.t.Errorf("a backup that may have copied what an erasure then deleted: %v", err)
		}

		v := verified(file)
		f.check(v.ForgetFrom(bytes.NewReader(f.backup()), bytes.NewReader(file)))
		if len(v.ErasedSince) != 1 || v.ErasedSince[0].Reason != "request during" {
			f.t.Errorf("erased since: %+v", v.ErasedSince)
		}
	})
}
