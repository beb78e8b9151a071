package backup_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
)

const withArchive = withApproval + "archive: {}\n"

func (f *fleet) newArchive() archiver.Target {
	return archiver.Target{Store: new(objectstest.Memory), Key: archivetest.Key(f.t)}
}

func (f *fleet) archiveTo(target archiver.Target) {
	f.Advance(time.Second)
	f.check((&archiver.Archiver{Target: target, Broker: f.Conn, Seals: f.Op, Log: slog.New(slog.DiscardHandler)}).Tick(f.t.Context()))
}

func (f *fleet) readArchive(file []byte, from archiver.Target) (*backup.File, error) {
	v := verified(file)
	return v, v.ReadArchive(f.t.Context(), must(archive.Open(f.t.Context(), from.Store, from.Key.Trusted())))
}

func (f *fleet) restoreWith(file []byte, from archiver.Target) (*fleet, *backup.Sequel) {
	f.stop()
	v := must(f.readArchive(file, from))
	to := newFleet(f.t, f.TTL)
	f.check(must(v.Plan(seattest.Prefix, "test", 0, time.Now())).Load(f.t.Context(), bytes.NewReader(file), to.Conn, ""))
	return to, v.Sequel
}

func attested(run, job string) events.CallAttested {
	e := events.CallAttested{CallRef: events.CallRef{Handle: "clerk", Epoch: 1, Owner: "op:00000000", Run: run, Number: 1}, Tool: "send", Revision: 1}
	if job != "" {
		e.Approval = events.Approval{Job: job, By: "ada"}
	}
	return e
}

func concluded(run string, outcome events.CallOutcome) events.Event {
	return events.CallConcluded{CallRef: attested(run, "").CallRef, Outcome: outcome}
}

func TestCallsSinceTheBackup(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withArchive)
		used := f.requestApproval("used")
		unused := f.requestApproval("unused")
		f.record(attested("before", ""), concluded("before", events.CallMade), attested("under-way", ""))
		var file bytes.Buffer
		f.check(source(f.Conn).Create(f.t.Context(), &file, "ada"))

		f.record(
			concluded("under-way", events.CallFailed), attested("open", ""), attested("open", ""),
			concluded("refused", events.CallRefused), attested("refused", unused),
			attested("approved", used), concluded("approved", events.CallMade),
		)
		target := f.newArchive()
		f.archiveTo(target)
		g, sequel := f.restoreWith(file.Bytes(), target)

		var calls []string
		for _, c := range sequel.Calls {
			calls = append(calls, c.Run+":"+string(c.Outcome))
		}
		if want := []string{"under-way:failed", "open:", "approved:made"}; !slices.Equal(calls, want) || !sequel.Recorded {
			f.t.Errorf("got %v, want %v; the backup is recorded: %t", calls, want, sequel.Recorded)
		}
		for job, want := range map[string]string{used: "ada has approved this before, and the call was made", unused: "restored from a backup"} {
			rows := g.History(events.StreamMemories, g.Subjects.Job("clerk", strings.TrimPrefix(job, "job-")))
			if why := rows[len(rows)-1].Event.(events.JobRecorded).Why; !strings.HasPrefix(why, want) {
				f.t.Errorf("a waiting approval says %q, want %q", why, want)
			}
		}
	})
}

func TestCancellationsSinceTheBackupAreRepeated(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withArchive)
		f.stop()
		f.record(events.ChainCancelled{Chain: events.ChainToken("before"), By: "ada", Reason: "r"})
		file := f.backup()
		f.Advance(time.Second)
		f.record(events.ChainCancelled{Chain: events.ChainToken("since"), By: "ada", Reason: "r"})

		f.record(events.ChainCancelled{Chain: events.ChainToken("before"), By: "ada", Reason: "as the restore of an older backup repeats it"})

		target := f.newArchive()
		f.archiveTo(target)
		g, _ := f.restoreWith(file, target)
		for _, chain := range []string{"before", "since"} {
			if got := g.History(events.StreamFleet, g.Subjects.Cancel(events.ChainToken(chain))); len(got) != 1 {
				f.t.Errorf("the restored fleet has cancelled %q %d times", chain, len(got))
			}
		}
	})
}

func TestBlocksSinceTheBackupAreNamed(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withArchive)
		f.stop()
		f.record(events.SenderBlocked{Digest: events.RowKey("before"), By: "ada"})
		file := f.backup()
		f.Advance(time.Second)
		f.record(events.SenderBlocked{Digest: events.RowKey("since"), By: "ada"})

		target := f.newArchive()
		f.archiveTo(target)
		if got := must(f.readArchive(file, target)).Sequel.Blocks; len(got) != 1 || !got[events.RowKey("since")] {
			f.t.Errorf("got %v", got)
		}
	})
}

func TestEachLaterErasureIsRepeatedOnce(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withArchive)
		f.stop()
		f.erase("before")
		file := f.backup()
		f.erase("since")
		target := f.newArchive()
		f.archiveTo(target)

		for range 2 { // the second time, two chapters have it
			g, sequel := f.restoreWith(file, target)
			if repeated := sequel.Repeated; len(repeated) != 1 || repeated[0].ID != "since" || repeated[0].Subject != "s" {
				f.t.Fatalf("repeated %+v", repeated)
			}
			g.archiveTo(target)
			if again := must(f.readArchive(g.backup(), target)).Sequel.Repeated; len(again) > 0 {
				f.t.Errorf("a backup of the restored fleet lacks %+v", again)
			}
		}
	})
}

// She may have become a customer again since a restore without the archive lost her erasure.
func TestErasureFromBeforeTheBackupIsNotRepeated(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withArchive)
		f.stop()
		file := f.backup()
		f.erase("lost")
		target := f.newArchive()
		f.archiveTo(target)

		g := f.restore(file, nil)
		g.Advance(time.Hour)
		if q := must(f.readArchive(g.backup(), target)).Sequel; len(q.Repeated) > 0 || len(q.Unrepeated) != 1 {
			f.t.Errorf("got %+v, want only a warning", q)
		}
		g.erase("by-hand")
		if q := must(f.readArchive(g.backup(), target)).Sequel; len(q.Repeated)+len(q.Unrepeated) > 0 {
			f.t.Errorf("got %+v, although she was erased again", q)
		}
	})
}

func TestErasedWebChatIsNotRestored(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withArchive)
		f.stop()
		chat := func(visitor string) string { return seattest.Prefix + ".chats.ping.log." + events.Digest(visitor)[:32] }
		for _, visitor := range []string{"erased", "kept"} {
			must(f.Conn.Stream(streams.Chats).Append(f.t.Context(), events.Write{Subject: chat(visitor), Header: events.Header{}, Data: []byte("{}")}))
		}
		var file bytes.Buffer
		f.check(source(f.Conn).Create(f.t.Context(), &file, "ada"))

		key := fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: f.Conn, Name: finder.KeyName}}
		f.record(
			events.ErasureRequested{ID: "since", Kind: events.EraseSender, Subject: "s", By: "ann", Reason: "asked"},
			events.ErasureFound{ID: "since", Work: []string{finder.NewSet(must(key.Get(f.t.Context())), nil).TranscriptToken("erased")}},
		)
		target := f.newArchive()
		f.archiveTo(target)

		g, _ := f.restoreWith(file.Bytes(), target)
		for visitor, want := range map[string]bool{"erased": false, "kept": true} {
			if _, err := g.Conn.Stream(streams.Chats).Last(f.t.Context(), chat(visitor)); (err == nil) != want {
				f.t.Errorf("reading the chat of %s: %v", visitor, err)
			}
		}
	})
}

// An erasure under another key would be reported as complete, and have erased nobody.
func TestErasuresAreNotRepeatedWithoutTheirKey(t *testing.T) {
	bubble(t, func(f *fleet) {
		leveltest.Found(f.t, f.Conn, level.Two)
		file := f.backup() // below the feature level that has a key
		f.start("a", withArchive)
		f.stop()
		f.erase("since")
		target := f.newArchive()
		f.archiveTo(target)

		g, sequel := f.restoreWith(file, target)
		if requests := g.History(events.StreamFleet, g.Subjects.Erasure("*")); len(sequel.Unrepeated) != 1 || len(requests) > 0 {
			f.t.Errorf("requested %v of %v", requests, sequel.Unrepeated)
		}
	})
}

func TestArchiveThatDoesNotFitTheBackup(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withArchive)
		target := f.newArchive()
		f.archiveTo(target)
		file := f.backup()
		f.restore(file, nil).archiveTo(target)
		if must(f.readArchive(file, target)).Sequel.Recorded {
			f.t.Error("a restore's own record vouches for the file")
		}

		if _, err := f.readArchive(newFleet(f.t, ttl).backup(), target); !strings.Contains(fmt.Sprint(err), "no chapter is of the backup's fleet") {
			f.t.Errorf("another fleet's archive: %v", err)
		}
		f.check(target.Store.Delete(f.t.Context(), f.names(target.Store)[0]))
		if len(must(f.readArchive(file, target)).Sequel.Damages) == 0 {
			f.t.Error("an archive without its first chapter counts as intact")
		}
	})
}
