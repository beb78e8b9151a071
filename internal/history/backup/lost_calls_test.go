package backup_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
	"github.com/seat-tenure/tenure/internal/node"
)

const withShop = twoSeats + `  - {handle: clerk, runner: {exec: [agent]}, approve: [shop__refund]}
archive: {keep: {shop__order: [item], shop__refund: [item]}}
`

// shop counts the calls that reach it, and ends each with its error.
type shop struct {
	calls atomic.Int32
	err   error
}

func (s *shop) connect(g *node.Given) {
	for _, name := range []string{"shop__order", "shop__refund"} {
		t := tool.Tool{Name: name, Args: json.RawMessage(`{"type":"object"}`), Hints: json.RawMessage(`{}`), Outside: true}
		g.Tools = append(g.Tools, tool.OfServer(t, func(context.Context, json.RawMessage) (json.RawMessage, error) {
			s.calls.Add(1)
			return json.RawMessage(`{}`), s.err
		}))
	}
}

func asksFor(name, item string) string {
	return fmt.Sprintf(`{"call":%q,"with":{"item":%q,"note":"thanks"}}`, name, item)
}

// backupWithOpenMail returns a backup in which the clerk is paused, and has the mail "open". Then it lets the clerk go on.
func (f *fleet) backupWithOpenMail(data string) []byte {
	f.operate(operation.PauseSeat{Handle: "clerk"})
	f.Advance(time.Second)
	f.send("clerk", "open", data)
	file := f.backup()
	f.operate(operation.ResumeSeat{Handle: "clerk"})

	return file
}

func (f *fleet) restoreWithItsArchive(file []byte) *fleet {
	target := f.newArchive()
	f.archiveTo(target)
	g, _ := f.restoreWith(file, target)

	return g
}

func (f *fleet) warningOf(c events.TurnCompleted) string {
	key := strings.TrimSuffix(strings.TrimPrefix(c.Next, "job-"), ".finished")
	rows := f.History(events.StreamMemories, f.Subjects.Job("clerk", key))
	return rows[len(rows)-1].Event.(events.JobRecorded).Why
}

func TestOpenMailRepeatsOnlyACallWithoutEffect(t *testing.T) {
	for name, c := range map[string]struct {
		err     error
		repeats int32
	}{
		"made":    {nil, 0},
		"unknown": {&tool.UnheardError{Err: errors.New("no answer")}, 0},
		"failed":  {errors.New("sold out"), 1},
		"refused": {tool.Refuse("shop__order", "closed"), 1},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(f *fleet) {
				before := &shop{err: c.err}
				f.start("a", withShop, before.connect)
				file := f.backupWithOpenMail(asksFor("shop__order", "zelda's boat"))
				f.Until(func() bool { return before.calls.Load() > 0 })
				f.operate(operation.PauseSeat{Handle: "clerk"})

				g := f.restoreWithItsArchive(file)
				after := new(shop)
				g.start("b", "", after.connect)
				g.operate(operation.ResumeSeat{Handle: "clerk"})
				g.Until(func() bool { return g.ranOn("open") != "" })
				g.Advance(time.Minute)
				if got := after.calls.Load(); got != c.repeats {
					t.Errorf("the call was repeated %d times, want %d", got, c.repeats)
				}
			})
		})
	}
}

func TestApprovalOfACallFromBeforeTheRestoreIsWarnedOf(t *testing.T) {
	bubble(t, func(f *fleet) {
		s := new(shop)
		f.start("a", withShop, s.connect)
		file := f.backup()
		for id, item := range map[string]string{"first": "boat", "reworded": "sail"} {
			resume := f.work("clerk", id, asksFor("shop__refund", item)).Next
			f.operate(operation.DecideJob{ID: strings.TrimSuffix(resume, ".finished"), Verb: "approve", Admin: true})
			f.await("clerk", resume)
		}

		g := f.restoreWithItsArchive(file)
		g.start("b", "", s.connect)
		for _, c := range []struct{ id, item, want string }{
			{"first", "boat", "this work has tried the same call"},
			{"second", "boat", "the seat called this tool"},
			{"third", "oar", ""},
			{"reworded", "the sail, in other words", "the seat called this tool"},
		} {
			got := g.warningOf(g.work("clerk", c.id, asksFor("shop__refund", c.item)))
			if !strings.Contains(got, c.want) || approval.TimeTried(got).IsZero() != (c.want == "") {
				f.t.Errorf("%s: the warning is %q, want %q", c.id, got, c.want)
			}
		}
	})
}

// unreadBlobs fails the reads of BLOBS while down is set.
type unreadBlobs struct {
	broker.Store
	down *atomic.Bool
}

func (u unreadBlobs) Stream(st events.Stream) broker.Stream {
	if st == events.StreamBlobs {
		return unreadStream{u.Store.Stream(st), u.down}
	}
	return u.Store.Stream(st)
}

type unreadStream struct {
	broker.Stream
	down *atomic.Bool
}

func (u unreadStream) Last(ctx context.Context, subject string) (events.Message, error) {
	if u.down.Load() && strings.Contains(subject, "lost-calls") {
		return events.Message{}, events.ErrUnavailable
	}
	return u.Stream.Last(ctx, subject)
}

func TestTurnsWaitUntilTheLostCallsAreRead(t *testing.T) {
	bubble(t, func(f *fleet) {
		s := new(shop)
		f.start("a", withShop, s.connect)
		file := f.backupWithOpenMail(asksFor("shop__order", "boat"))
		f.await("clerk", "open")

		var down atomic.Bool
		down.Store(true)
		g := f.restoreWithItsArchive(file)
		g.start("b", "", s.connect, func(given *node.Given) { given.Store = unreadBlobs{given.Store, &down} })
		g.operate(operation.ResumeSeat{Handle: "clerk"})
		g.Advance(time.Minute)
		if g.ranOn("open") != "" {
			f.t.Error("the mail ran without its earlier calls")
		}

		down.Store(false)
		g.Until(func() bool { return g.ranOn("open") != "" })
		g.Advance(time.Second)
		if got := s.calls.Load(); got != 1 {
			f.t.Errorf("the shop has %d orders", got)
		}
	})
}

// slowBlobs takes a second for each read.
type slowBlobs struct{ broker.Store }

func (s slowBlobs) Stream(st events.Stream) broker.Stream { return slowStream{s.Store.Stream(st)} }

type slowStream struct{ broker.Stream }

func (s slowStream) Last(ctx context.Context, subject string) (events.Message, error) {
	select {
	case <-ctx.Done():
		return events.Message{}, ctx.Err()
	case <-time.After(time.Second):
		return s.Stream.Last(ctx, subject)
	}
}

func TestReadingLostCallsGoesOnWhereItWas(t *testing.T) {
	bubble(t, func(f *fleet) {
		const pages = 6
		f.start("a", withShop, new(shop).connect)
		g := f.restore(f.backup(), nil)
		for i := range pages {
			page := lostcalls.Page{Restored: time.Now(), Calls: []lostcalls.Call{{ID: fmt.Sprint(i), Tool: fmt.Sprint("tool-", i)}}}
			if err := (fleetstate.Cell[lostcalls.Page]{Broker: g.Conn, Name: lostcalls.PageName("clerk", i)}).Swap(f.t.Context(), page, 0); err != nil {
				f.t.Fatal(err)
			}
		}

		var reader lostcalls.Reader
		var calls lostcalls.Calls
		for range pages {
			ctx, cancel := context.WithTimeout(f.t.Context(), 2500*time.Millisecond)
			calls, _ = reader.Read(ctx, slowBlobs{g.Conn}, "clerk") // the first tries run out of time
			cancel()
		}

		for i := range pages {
			if _, found := calls.Similar(fmt.Sprint("tool-", i), nil, time.Now(), nil); !found {
				f.t.Errorf("page %d was not read", i)
			}
		}
	})
}

// The second restore has no archive, so only the backup of the restored fleet knows of the call.
func TestBackupOfARestoredFleetKeepsTheLostCalls(t *testing.T) {
	bubble(t, func(f *fleet) {
		s := new(shop)
		f.start("a", withShop, s.connect)
		file := f.backup()
		f.work("clerk", "zelda-1", asksFor("shop__order", "zelda's boat"))

		g := f.restoreWithItsArchive(file)
		second := g.backup()
		if bytes.Contains(gunzip(second), []byte("zelda")) {
			f.t.Error("the archive has brought a customer's data back")
		}

		h := g.restore(second, nil)
		h.start("c", "", s.connect)
		h.work("clerk", "zelda-2", asksFor("shop__order", "zelda's boat"))
		h.send("clerk", "zelda-1", asksFor("shop__order", "zelda's boat"))
		h.Advance(time.Minute)
		if h.ranOn("zelda-1") == "" || s.calls.Load() != 2 {
			f.t.Errorf("the shop has %d orders, want one for each mail", s.calls.Load())
		}
	})
}

// Release 0.5.0 attests no origins, so nothing says which mail the resume of a lost job was for.
func TestUntiedCallCountsForOpenWork(t *testing.T) {
	bubble(t, func(f *fleet) {
		s := new(shop)
		f.start("a", withShop, s.connect)
		f.operate(operation.PauseSeat{Handle: "clerk"})
		f.Advance(time.Second)
		f.send("clerk", "open", asksFor("shop__refund", "boat"))
		file := f.backup()

		call := attested("lost-job", "job-lost")
		call.Tool = "shop__refund"
		f.record(call)
		target := f.newArchive()
		f.archiveTo(target)

		g, sequel := f.restoreWith(file, target)
		g.start("b", "", s.connect)
		g.operate(operation.ResumeSeat{Handle: "clerk"})
		if why := g.warningOf(g.await("clerk", "open")); sequel.Untied != 1 || why == "" {
			f.t.Errorf("%d calls are untied, and the warning is %q", sequel.Untied, why)
		}
	})
}

func TestOpenWorkIsListed(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", withShop, new(shop).connect)
		f.work("ping", "done", `{}`)
		waiting := strings.TrimSuffix(f.work("clerk", "asked", asksFor("shop__refund", "oar")).Next, ".finished")
		file := f.backupWithOpenMail(asksFor("shop__order", "boat"))
		f.await("clerk", "open")

		target := f.newArchive()
		f.archiveTo(target)
		read := must(f.readArchive(file, target))
		want := []backup.OpenWork{{Seat: "clerk", Mail: "open"}, {Seat: "clerk", Job: waiting}}
		open := must(read.Plan(f.Subjects.Prefix(), "test", 0, time.Now().Add(time.Minute))).Open()
		if !slices.Equal(open, want) || read.Sequel.Untied > 0 {
			f.t.Errorf("got %v, want %v; %d calls are untied", open, want, read.Sequel.Untied)
		}
	})
}
