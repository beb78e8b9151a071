package backup_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

// restoreLater is restore a minute after f has stopped. change may adjust the plan.
func (f *fleet) restoreLater(v *backup.File, file []byte, change func(*backup.Plan)) (*fleet, []backup.OpenWork) {
	f.t.Helper()
	f.stop()
	f.Advance(time.Minute)

	to := newFleet(f.t, f.TTL)
	plan := must(v.Plan(seattest.Prefix, "test", 0, time.Now()))
	if change != nil {
		change(plan)
	}
	f.check(plan.Load(f.t.Context(), bytes.NewReader(file), to.Conn, ""))

	return to, plan.Open()
}

func stoppedAtBackup(p *backup.Plan) { p.StoppedAt = p.TakenAt.Truncate(time.Second) }

// parked returns the ids of the parked mail. It stops the nodes, which have logged that mail as errors.
func (f *fleet) parked() (ids []string, records []events.Recorded) {
	for _, n := range f.nodes {
		n.Stop()
	}
	f.nodes = nil

	for _, r := range f.History(events.StreamDead) {
		if p, is := r.Event.(events.MailParked); is {
			ids = append(ids, p.EventID)
			records = append(records, r)
		}
	}

	return ids, records
}

func (f *fleet) newestOf(seat, id string) events.JobRecorded {
	rows := f.History(events.StreamMemories, f.Subjects.Job(seat, strings.TrimPrefix(id, "job-")))
	return rows[len(rows)-1].Event.(events.JobRecorded)
}

func (f *fleet) sendAs(m events.Mail) {
	m.Mailbox = events.Inbox
	m.Time = time.Now()
	m.Data = []byte(`{}`)
	must(f.Op.Send(f.t.Context(), m))
}

func TestOpenMailIsParkedUntilItIsReplayed(t *testing.T) {
	for name, doc := range map[string]string{"one turn at a time": twoSeats, "lanes": strings.ReplaceAll(twoSeats, "]}}", "]}, concurrency: 2}")} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(f *fleet) {
				f.start("a", doc)
				f.work("ping", "done", "{}")
				f.stop()
				f.sendAs(events.Mail{Handle: "ping", ID: "open", Type: events.TaskAssigned, Conversation: "c"})
				f.sendAs(events.Mail{Handle: "ping", ID: "asked", Type: events.A2ARequest, Source: "pong"})
				file := f.backup()

				g, open := f.restoreLater(verified(file), file, nil)
				if want := []backup.OpenWork{{Seat: "ping", Mail: "open", Parked: true}, {Seat: "ping", Mail: "asked", Parked: true}}; !slices.Equal(open, want) {
					f.t.Errorf("it lists %v, want %v", open, want)
				}
				g.sendAs(events.Mail{Handle: "ping", ID: "new", Type: events.TaskAssigned, Conversation: "c"})
				g.start("b", "")
				g.await("ping", "new")
				g.Advance(ttl)
				g.backup() // for its audit

				ids, records := g.parked()
				if !slices.Equal(slices.Sorted(slices.Values(ids)), []string{"asked", "open"}) || len(g.ran) != 1 { // so the asker has had no answer
					f.t.Fatalf("it parked %q, and ran %v", ids, g.ran)
				}

				must(g.Op.Replay(f.t.Context(), records[slices.Index(ids, "open")], "it has not run", "ada"))
				g.start("c", "")
				g.await("ping", "open")
			})
		})
	}
}

func TestMailStaysInDoubtThroughASecondRestore(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		f.stop()
		f.send("ping", "open", "{}")
		file := f.backup()
		g, _ := f.restoreLater(verified(file), file, nil)

		file = g.backup()
		h, _ := g.restoreLater(verified(file), file, stoppedAtBackup)
		h.start("b", "")
		h.work("ping", "new", "{}")
		if ids, _ := h.parked(); !slices.Equal(ids, []string{"open"}) || h.ranOn("open") != "" {
			f.t.Errorf("it parked %q, and ran %v", ids, h.ran)
		}
	})
}

// backupWithDecidedJob returns a backup in which a call is approved, but its paused seat has not made it.
func (f *fleet) backupWithDecidedJob() (file []byte, job string) {
	f.start("a", withApproval)
	job = f.requestApproval("granted")
	f.operate(operation.PauseSeat{Handle: "clerk"})
	f.Advance(time.Second)
	f.operate(operation.DecideJob{ID: job, Verb: "approve", Admin: true})
	f.send("clerk", "open", "{}")

	return f.backup(), job
}

func TestADecidedJobIsStuckUntilItIsRetried(t *testing.T) {
	bubble(t, func(f *fleet) {
		file, job := f.backupWithDecidedJob()
		g, _ := f.restoreLater(verified(file), file, nil)
		g.start("b", "")
		g.operate(operation.ResumeSeat{Handle: "clerk"})
		g.work("clerk", "new", "{}")
		if j := g.newestOf("clerk", job); j.State != events.JobStuck || g.ranOn(job+".finished") != "" {
			f.t.Errorf("the job is %s, and the seat ran %v", j.State, g.ran)
		}

		g.operate(operation.DecideJob{ID: job, Verb: "retry", Admin: true})
		g.await("clerk", job+".finished")
		g.backup() // for its audit
		g.parked()
		if !strings.Contains(g.ran[job+".finished"], `"outcome":"unknown"`) {
			f.t.Errorf("it ran %v", g.ran)
		}
	})
}

func TestAllRunsIfTheFleetStoppedAtItsBackup(t *testing.T) {
	bubble(t, func(f *fleet) {
		file, job := f.backupWithDecidedJob()
		g, open := f.restoreLater(verified(file), file, stoppedAtBackup)
		g.start("b", "")
		g.operate(operation.ResumeSeat{Handle: "clerk"})
		g.await("clerk", "open")
		g.await("clerk", job+".finished")

		if slices.ContainsFunc(open, func(w backup.OpenWork) bool { return w.Parked }) || !strings.Contains(g.ranOn(job+".finished"), `"outcome":"made"`) {
			f.t.Errorf("it lists %v, and resumed with %s", open, g.ranOn(job+".finished"))
		}
	})
}

func TestTheArchiveDoesNotVouchForWorkOnIssues(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withShop, new(shop).connect)
		f.stop()
		f.send("ping", "order", "{}")
		f.sendAs(events.Mail{Handle: "ping", ID: "label", Type: events.ExternalNotification, Baggage: events.Baggage{ReplyTo: "repository:team/shop#1"}})
		file := f.backup()
		target := f.newArchive()
		f.archiveTo(target)

		_, open := f.restoreLater(must(f.readArchive(file, target)), file, nil)
		if want := []backup.OpenWork{{Seat: "ping", Mail: "order"}, {Seat: "ping", Mail: "label", Parked: true}}; !slices.Equal(open, want) {
			f.t.Errorf("it lists %v, want %v", open, want)
		}
	})
}

func TestAnArchiveThatLacksCallsVouchesForNothing(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withShop, new(shop).connect)
		f.stop()
		f.send("ping", "order", "{}")
		target := f.newArchive()
		f.archiveTo(target)
		f.Advance(time.Hour)
		file := f.backup()
		short := must(f.readArchive(file, target))

		f.archiveTo(target)
		damaged := must(f.readArchive(file, target))
		damaged.Sequel.Damages = []*archive.Damage{{}}

		for name, v := range map[string]*backup.File{"ends before the backup": short, "is damaged": damaged} {
			if _, open := f.restoreLater(v, file, nil); len(open) != 1 || !open[0].Parked {
				f.t.Errorf("with an archive that %s, it lists %v", name, open)
			}
		}
	})
}

func TestOnlyWaitsThatBeganAfterTheRestoreLapse(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", strings.Replace(withApproval, "approve: [send]", "approve: [send], decide_within: 1m", 1))
		before := f.requestApproval("before")
		file := f.backup()

		g, _ := f.restoreLater(verified(file), file, nil)
		g.start("b", "")
		g.await("clerk", g.requestApproval("after")+".finished")
		if j := g.newestOf("clerk", before); j.State != events.JobWaiting {
			f.t.Errorf("the restored job is %s: %s", j.State, j.Why)
		}
	})
}

func TestADueTimeBeforeTheRestoreIsParked(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats+"  - {handle: clock, runner: {exec: [agent]}, schedules: [{name: hourly, every: 1h}]}\n")
		file := f.backup()
		f.Advance(61 * time.Minute)

		g, _ := f.restoreLater(verified(file), file, nil)
		g.start("b", "")
		g.Advance(time.Hour)
		ids, _ := g.parked()
		parkedWhatRan := len(f.ran) == 1 && len(ids) == 1 && f.ran[ids[0]] != ""
		if !parkedWhatRan || len(g.ran) != 1 || g.ran[ids[0]] != "" {
			f.t.Errorf("the lost fleet ran %v, and the restored one parked %q and ran %v", f.ran, ids, g.ran)
		}
	})
}
