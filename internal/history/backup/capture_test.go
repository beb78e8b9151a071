package backup_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestRelaysSurviveARestore(t *testing.T) {
	for seed := range uint64(fleettest.Times(4, 100)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			bubble(t, func(f *fleet) { relayAndRestore(f, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func relayAndRestore(f *fleet, draw *rand.Rand) {
	const chains, hops = 4, 12
	f.start("a", twoSeats)
	f.start("b", "")
	for _, n := range f.nodes {
		n.Conn.Faults.Delay(time.Duration(10+draw.IntN(20)) * time.Millisecond)
	}
	for chain := range chains {
		f.send("ping", fmt.Sprint("chain-", chain), fmt.Sprintf(`{"chain":%d,"left":%d}`, chain, hops))
	}
	f.Advance(time.Duration(draw.IntN(400)) * time.Millisecond)
	f.nodes[0].Conn.Faults.DropWrite(events.StreamWork, "acme.work._log.*", draw.IntN(2))
	g := f.restore(f.backup(), nil)

	done := map[string]bool{} // by data, which names chain and hop
	recorded := g.History(events.StreamWork)
	g.start("c", "")
	g.Advance(3 * ttl)
	g.backup()
	g.stop()
	for _, r := range recorded {
		if c, ok := r.Event.(events.TurnCompleted); ok {
			done[f.ran[c.EventID]] = true
		}
	}
	if len(done) == 0 || len(g.ran) == 0 {
		f.t.Errorf("%d turns came before the backup and %d after it; it was to be taken under load", len(done), len(g.ran))
	}
	for _, hop := range g.ran {
		if done[hop] {
			f.t.Errorf("%s ran again", hop)
		}
		done[hop] = true
	}
	if len(done) != chains*(hops+1) {
		f.t.Errorf("some chain did not end: %v", slices.Sorted(maps.Keys(done)))
	}
}

// A writer that ignores pauses gets between the markers of every round, and may leave only a gap there.
func TestWriteBetweenMarkersIsNoticed(t *testing.T) {
	for _, gap := range []bool{false, true} {
		t.Run(fmt.Sprint("gap=", gap), func(t *testing.T) {
			bubble(t, func(f *fleet) {
				ctx, cursors, pauses := f.t.Context(), f.Conn.Stream(events.StreamCursor), 0
				src := source(hooked{f.Conn, func(op string, st events.Stream) {
					if op == "read" {
						f.Advance(time.Second)
					} else if st == events.StreamMail {
						f.Advance(time.Millisecond) // the reader is busy now
						if seq := must(cursors.Append(ctx, events.Write{Subject: "acme.cursor.x.inbox"})); gap {
							cursors.Purge(ctx, "acme.cursor.x.inbox", seq+1)
						}
					}
				}})
				src.Pause = func(context.Context) func() { return func() { pauses++ } }
				var file bytes.Buffer
				if err := src.Create(ctx, &file, ""); !errcode.Is(err, errcode.BackupBusy) || file.Len() > 0 || pauses != 9 {
					f.t.Errorf("got %v with %d bytes after %d pauses, want BACKUP_BUSY with none after 9", err, file.Len(), pauses)
				}
			})
		})
	}
}

func TestRecordPurgedDuringTheCopyStaysGone(t *testing.T) {
	bubble(t, func(f *fleet) {
		ctx, memories := f.t.Context(), f.Conn.Stream(events.StreamMemories)
		const job = "acme.memories.x.job.purged"
		must(memories.Append(ctx, events.Write{Subject: job}))
		for i := range broker.MaxFollow {
			must(memories.Append(ctx, events.Write{Subject: fmt.Sprint("acme.memories.x.note.", i)}))
		}
		last := must(memories.Append(ctx, events.Write{Subject: job}))
		var file bytes.Buffer
		f.check(source(hooked{f.Conn, func(op string, st events.Stream) {
			if op == "read" && st == events.StreamMemories {
				memories.Purge(ctx, job, last+1)
			}
		}}).Create(ctx, &file, ""))
		if text := gunzip(file.Bytes()); bytes.Contains(text, []byte(job)) || bytes.Count(text, []byte(".x.note.")) != broker.MaxFollow {
			f.t.Error("the backup has the purged record's first version, or lacks others")
		}
	})
}

// A claim that follows the pruning has not seen the renewal, so the two must not meet in one file.
func TestRenewalPrunedDuringTheCopyStaysGone(t *testing.T) {
	for pruned := range 3 {
		t.Run(fmt.Sprint(pruned), func(t *testing.T) {
			bubble(t, func(f *fleet) {
				ctx, log := f.t.Context(), f.Conn.Stream(events.StreamFleet)
				renewal := events.Write{Subject: f.Subjects.Renewal(events.SeatLease("x")), Header: events.Header{}}
				renewal.Header.Set(events.HeaderType, "seat-renewed")
				first := must(log.Append(ctx, renewal))
				must(log.Append(ctx, renewal))
				var file bytes.Buffer
				f.check(source(hooked{f.Conn, func(op string, st events.Stream) {
					if op == "read" && st == events.StreamFleet {
						log.Purge(ctx, f.Subjects.Renewals(), first+uint64(pruned))
					}
				}}).Create(ctx, &file, ""))
				if got := bytes.Count(gunzip(file.Bytes()), []byte("seat-renewed")); got != 2-pruned {
					f.t.Errorf("the backup has %d of 2 renewals, and %d were pruned", got, pruned)
				}
			})
		})
	}
}

func TestPauseIsBoundedAndSparesLeasesAndMail(t *testing.T) {
	bubble(t, func(f *fleet) {
		var gate backup.Gate
		ctx, log, began := f.t.Context(), gate.Log(f.Conn), time.Now()
		gate.Pause(ctx, "one")
		var writers sync.WaitGroup
		for _, c := range []struct {
			stream  events.Stream
			subject string
			want    time.Duration
		}{
			{events.StreamFleet, f.Subjects.Renewal(events.SeatLease("x")), 0},
			{events.StreamMail, f.Subjects.Mail("x", events.Inbox), 0},
			{events.StreamFleet, f.Subjects.Host("x"), time.Second},
			{events.StreamCursor, f.Subjects.Cursor("x", events.Inbox), time.Second},
		} {
			writers.Go(func() {
				if _, err := log.Append(ctx, c.stream, events.Write{Subject: c.subject}); err != nil || time.Since(began) != c.want {
					f.t.Errorf("%s took %v (%v), want %v", c.subject, time.Since(began), err, c.want)
				}
			})
		}
		f.Advance(time.Second / 2)
		gate.Pause(ctx, "two") // neither prolongs nor ends the first
		gate.Resume("two")
		writers.Wait()
	})
}

func TestOnlyADeliveredBackupIsRecorded(t *testing.T) {
	bubble(t, func(f *fleet) {
		ctx := f.t.Context()
		leveltest.Found(f.t, f.Conn, level.Base)
		f.backup() // that level has no record of a backup
		f.start("a", twoSeats)
		small := source(f.Conn)
		small.Room = 1000
		if err := small.Create(ctx, io.Discard, ""); !errcode.Is(err, errcode.TooLarge) {
			f.t.Errorf("without room: got %v, want TOO_LARGE", err)
		}
		read, write := io.Pipe()
		read.Close()
		if err := source(f.Conn).Create(ctx, write, ""); err == nil {
			f.t.Error("a backup that nobody took succeeded")
		}
		chain := verified(f.backup()).Audit.Chain
		if all := f.History(events.StreamFleet, f.Subjects.Backups()); len(all) != 1 || all[0].Event.(events.BackupTaken).Chain != chain || all[0].Meta.Actor != "ada" {
			f.t.Errorf("recorded %+v, want only ada's %s", all, chain)
		}
	})
}

// hasty is a broker that tells each reader at once that it has caught up, as a leader may that was just elected.
type hasty struct{ broker.Store }

func (h hasty) Stream(st events.Stream) broker.Stream { return hastyStream{h.Store.Stream(st)} }

type hastyStream struct{ broker.Stream }

func (s hastyStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	if err := fn(nil, true); err != nil {
		return err
	}
	return s.Stream.Follow(ctx, from, filters, fn)
}

func TestCopyReadsToItsMarkerWhateverTheBrokerSays(t *testing.T) {
	bubble(t, func(f *fleet) {
		const note = "acme.memories.x.note.kept"
		must(f.Conn.Stream(events.StreamMemories).Append(f.t.Context(), events.Write{Subject: note}))
		var file bytes.Buffer
		f.check(source(hasty{f.Conn}).Create(f.t.Context(), &file, ""))
		if !bytes.Contains(gunzip(file.Bytes()), []byte(note)) {
			f.t.Error("the backup lacks a record")
		}
	})
}
