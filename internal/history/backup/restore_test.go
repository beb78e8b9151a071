package backup_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// L2, also for a seat that the file does not know.
func TestEpochsRiseOverRepeatedRestores(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("first", twoSeats)
		file, highest := f.backup(), map[string]uint64{}
		for life := range 3 {
			for boot := range 2 {
				f.stop()
				began, id := time.Now(), fmt.Sprint("n", life, "-", boot)
				f.start(id, twoSeats+"  - {handle: added, runner: {exec: [agent]}}\n")
				for _, seat := range []string{"ping", "added"} {
					epoch := f.work(seat, id, "{}").Epoch
					if epoch <= highest[seat] {
						f.t.Errorf("%s ran %s at epoch %d after epoch %d", id, seat, epoch, highest[seat])
					}
					highest[seat] = epoch
				}
				if life > 0 && boot == 0 && time.Since(began) < ttl {
					f.t.Errorf("a fenced tenure was taken after %v", time.Since(began))
				}
			}
			f.backup()
			f = f.restore(file, nil)
		}
	})
}

func TestPlan(t *testing.T) {
	bubble(t, func(f *fleet) {
		file, now := f.backup(), time.Now()
		if _, err := verified(file).Plan("other", "r", 0, now); !errcode.Is(err, errcode.OtherPrefix) {
			f.t.Errorf("got %v, want OTHER_PREFIX", err)
		}
		if _, err := verified(file).Plan("acme", "r", 0, now.Add(-time.Second)); !errcode.Is(err, errcode.ClockBehind) {
			f.t.Errorf("got %v, want CLOCK_BEHIND", err)
		}
		const high = 1 << 50
		f.check(must(verified(file).Plan("acme", "r", high, now)).Load(f.t.Context(), bytes.NewReader(file), f.Conn, ""))
		f.start("a", twoSeats)
		if p := must(verified(f.backup()).Plan("acme", "r", 7, time.Now())); p.EpochFloor != high+1 || !p.FloorFromFile() {
			f.t.Errorf("the floor is %d after epoch %d", p.EpochFloor, uint64(high))
		}
	})
}

func TestMonthOldBackupRepeatsNothing(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		f.work("ping", "purged", "{}")
		f.Advance(ttl)
		f.work("ping", "done", "{}")
		f.stop()
		f.send("ping", "done", "{}")
		f.send("ping", "waiting", "{}")
		file := f.backup()
		f.Advance(30 * 24 * time.Hour)
		g := f.restore(file, nil)
		g.start("b", "")
		g.await("ping", "waiting")
		if _, kept, _ := g.Op.Completed(f.t.Context(), "ping", "purged"); kept || g.ranOn("done") != "" {
			f.t.Errorf("an old completion was kept (%t), or completed work ran again (%q)", kept, g.ranOn("done"))
		}
		g.backup()
	})
}

const withApproval = twoSeats + "  - {handle: clerk, runner: {exec: [agent]}, approve: [send]}\n"

// requestApproval returns the id of the job.
func (f *fleet) requestApproval(text string) string {
	return strings.TrimSuffix(f.work("clerk", text, `{"call":"send","with":{"to":"ping","data":"`+text+`"}}`).Next, ".finished")
}

func TestApprovalsAfterARestore(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withApproval)
		granted, waiting := f.requestApproval("granted"), f.requestApproval("waiting")
		f.operate(operation.PauseSeat{Handle: "clerk"})
		f.Advance(time.Second)
		f.operate(operation.DecideJob{ID: granted, Verb: "approve", Admin: true})
		file := f.backup()
		g, _ := f.restoreLater(verified(file), file, nil)
		rows := g.History(events.StreamMemories, g.Subjects.Job("clerk", strings.TrimPrefix(waiting, "job-")))
		if why := rows[len(rows)-1].Event.(events.JobRecorded).Why; !strings.Contains(why, "may have been made") {
			f.t.Errorf("the waiting approval says %q", why)
		}
		g.start("b", "")
		g.operate(operation.ResumeSeat{Handle: "clerk"})
		g.operate(operation.DecideJob{ID: granted, Verb: "retry", Admin: true})
		g.await("clerk", granted+".finished")
		g.operate(operation.DecideJob{ID: waiting, Verb: "approve", Admin: true})
		g.Advance(ttl)
		g.backup()
		g.stop()
		if !strings.Contains(g.ran[granted+".finished"], `"outcome":"unknown"`) || !strings.Contains(g.ran[waiting+".finished"], `"outcome":"made"`) || len(g.ran) != 3 {
			f.t.Errorf("want two resumes, unknown and made, and one sent mail; got %v", g.ran)
		}
	})
}

func TestForgottenRows(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withApproval)
		vectors := map[events.RowID]events.RowVector{}
		for _, text := range []string{"early", "late", "kept"} {
			f.work("ping", text, `{"call":"remember","with":{"text":"`+text+`"}}`)
			vectors[knowledge.NoteID(text)] = events.RowVector{Of: 1, Values: []byte{1}}
		}
		job := f.requestApproval("order")
		f.operate(operation.DecideJob{ID: job, Verb: "deny", Admin: true})
		f.Advance(ttl)
		f.operate(operation.ForgetMemory{Handle: "ping", Row: knowledge.NoteID("early")})
		// As if the holder had not yet removed the first note's vector.
		note := f.History(events.StreamMemories, f.Subjects.MemoryRow("ping", knowledge.NoteID("kept")))[0]
		pack := events.VectorsKept{RowBody: note.Event.(events.NoteKept).RowBody, Pack: "p", EmbeddingModel: events.EmbeddingModel{Model: "m", Width: 1}, Vectors: vectors}
		pack.Key = events.RowKey(pack.Pack)
		must(f.Conn.Stream(events.StreamMemories).Append(f.t.Context(), must(events.Encode(f.Subjects, note.Meta, pack))))

		file := f.backup()
		receipt := f.operate(operation.ForgetMemory{Handle: "ping", Row: knowledge.NoteID("late")})
		if !strings.Contains(fmt.Sprint(receipt.Copies), verified(file).Audit.Chain[:12]) {
			f.t.Errorf("the receipt does not name the backup: %q", receipt.Copies)
		}
		f.operate(operation.ForgetMemory{Handle: "clerk", Row: events.NewRowID(events.KindEpisode, f.await("clerk", "order").WorkKey)})
		for want, forgetFrom := range map[string][]byte{"[late kept] 2 true": nil, "[kept] 1 false": gunzip(f.backup())} {
			g := f.restore(file, forgetFrom)
			notes, embedded, hasJob := []string{}, 0, false
			for _, r := range g.History(events.StreamMemories) {
				switch e := r.Event.(type) {
				case events.NoteKept:
					notes = append(notes, e.Text)
				case events.VectorsKept:
					embedded = len(e.Vectors)
				case events.JobRecorded:
					hasJob = true
				default:
				}
			}
			if got := fmt.Sprint(notes, embedded, hasJob); got != want {
				f.t.Errorf("notes, vectors and job: got %s, want %s", got, want)
			}
			g.start("b", "")
			g.work("ping", "next", "{}")
			g.backup()
		}
		stranger := newFleet(f.t, ttl).backup()
		if err := verified(file).ForgetFrom(bytes.NewReader(stranger), bytes.NewReader(file)); !errcode.Is(err, errcode.BadBackup) {
			f.t.Errorf("with another fleet's export: got %v, want BAD_BACKUP", err)
		}
	})
}

func TestEstateFilesAndVectors(t *testing.T) {
	bubble(t, func(f *fleet) {
		ctx := f.t.Context()
		f.Seats("x")
		leveltest.Raise(f.t, f.Conn)
		content := map[string][]byte{"replaced": {1}, "large": bytes.Repeat([]byte{0, 255, '\n'}, 400_000), "json": []byte(`{"a":1}`), "empty": {}}
		for name, data := range content {
			f.check(broker.ObjectsOf(f.Conn).Put(ctx, name, data))
		}
		must(f.Op.RecordEstate(ctx, events.EstateAnchored{Generation: 1, CreatedAt: "2000-01-01T00:00:00Z"}, 0))
		versions := map[string]int{}
		for _, r := range [][2]string{{"a", "replaced"}, {"a", "large"}, {"b", "json"}, {"c", "empty"}, {"d", "lost"}} {
			versions[r[0]]++
			f.check(f.Op.AppendEstate(ctx, events.StreamEstate, events.EstateRecord{Kind: events.EstateFile, ID: r[0], Generation: 1, Version: versions[r[0]], Object: r[1]}))
		}
		f.check(f.Op.AppendEstate(ctx, events.StreamEstate, events.EstateRecord{Kind: events.EstateNode, ID: "old", Generation: 1, Version: 1}))
		f.check(f.Op.AppendEstate(ctx, events.StreamVectors, events.RecordEmbedded{Kind: events.EstatePage, ID: "p", Digest: "d"}))
		file := f.backup()
		if report := must(audit.Check(bytes.NewReader(gunzip(file)))); !report.OK() || report.NoteCount > 0 || verified(file).Header.Backup.LostFiles != 1 {
			f.t.Errorf("as an export: %+v, with the header %+v", report, verified(file).Header.Backup)
		}
		g := f.restore(file, nil)
		for name, want := range content {
			if got, err := broker.ObjectsOf(g.Conn).Get(ctx, name); (err == nil && bytes.Equal(got, want)) == (name == "replaced") {
				f.t.Errorf("object %s: %d bytes, %v", name, len(got), err)
			}
		}
		nodes := g.History(events.StreamEstate, g.Subjects.EstateRecord(events.EstateNode, "old"))
		if vectors := g.History(events.StreamVectors, g.Subjects.RecordVector(events.EstatePage, "p")); len(nodes) != 0 || len(vectors) != 1 {
			f.t.Errorf("%d node records and %d vectors, want 0 and 1", len(nodes), len(vectors))
		}
	})
}

// smallBackup is a backup of an empty fleet.
func smallBackup(tb testing.TB) []byte {
	store := must(broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: ttl}))
	var file bytes.Buffer
	if err := source(store).Create(tb.Context(), &file, ""); err != nil {
		tb.Fatal(err)
	}
	return file.Bytes()
}

// withHeader writes a file again with a valid chain.
func withHeader(text []byte, change func(*audit.ExportHeader)) []byte {
	in := must(audit.NewReader(bytes.NewReader(text)))
	header := in.Header()
	change(&header)
	var b bytes.Buffer
	out := must(audit.NewWriter(&b, header))
	for e, err := in.Next(); err == nil; e, err = in.Next() {
		out.Add(e.Message)
	}
	out.Close()
	return b.Bytes()
}

func TestBadFilesAreRefused(t *testing.T) {
	file := smallBackup(t)
	text := gunzip(file)
	refused := func(what string, file []byte, cause string) {
		if _, err := backup.Verify(bytes.NewReader(file)); !errcode.Is(err, errcode.BadBackup) || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want BAD_BACKUP with %q", what, err, cause)
		}
	}
	for n := len(file) - 1; n > 10; n -= 37 {
		refused(fmt.Sprint("cut at ", n), file[:n], "truncated")
	}
	for n := 0; n < len(text); n += 53 {
		altered := bytes.Clone(text)
		altered[n] ^= 0x41
		refused(fmt.Sprint("altered at ", n), altered, "")
	}
	for line := range bytes.Lines(text) {
		refused("a line removed", bytes.Replace(text, line, nil, 1), "")
		refused("a line added", append(bytes.Clone(text), line...), "")
	}
	refused("empty", nil, "truncated")
	refused("another TTL", bytes.Replace(text, []byte(":15000"), []byte(":1"), 1), "altered")
	refused("newer format", bytes.Replace(text, []byte(`version":1`), []byte(`version":2`), 1), "newer")
	refused("newer level", withHeader(text, func(h *audit.ExportHeader) { h.Backup.Level = level.Max + 1 }), "newer")
	refused("the streams of another level", withHeader(text, func(h *audit.ExportHeader) { h.Backup.Level = level.Base }), "streams")
	refused("an export", withHeader(text, func(h *audit.ExportHeader) { h.Backup = nil }), "an export")
}

func FuzzVerify(f *testing.F) {
	file := smallBackup(f)
	f.Add(file)
	f.Add(gunzip(file))
	f.Fuzz(func(t *testing.T, file []byte) {
		if _, err := backup.Verify(bytes.NewReader(file)); err != nil && !errcode.Is(err, errcode.BadBackup) {
			t.Errorf("got %v, want BAD_BACKUP", err)
		}
	})
}

func TestARestoreKeepsTheWarningsOfAnApproval(t *testing.T) {
	taken := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	const restored = "restored from a backup of 2030-01-02T03:04:05Z: the call may have been made since, or denied and the work finished; check before you approve it"
	for before, want := range map[string]string{"": restored, "it was tried": "it was tried; also restored from a backup of 2030-01-02T03:04:05Z"} {
		got := backup.WarnOfRestore(before, taken)
		if got != want {
			t.Errorf("after %q: got %q, want %q", before, got, want)
		}
		if again := backup.WarnOfRestore(got, taken.Add(time.Hour)); again != want {
			t.Errorf("after %q and a second restore: got %q", before, again)
		}
	}
}
