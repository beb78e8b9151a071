package estate_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// These tests use a real broker and real disks. Whole nodes and routing are in package sim.

const seats = 64

type noBus struct{ *bus.Bus }

func (noBus) Answer(string, bus.Handler) {}

func (noBus) Inquire(context.Context, string, string, any, any) error { return bus.ErrNoListener }

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func eventually(tb testing.TB, what string, ok func() bool) {
	tb.Helper()
	poll.Until(tb, 5*time.Minute, 20*time.Millisecond, what, ok)
}

// start runs a data node's service, which has no peers, until stop or the end of the test.
func start(tb testing.TB, store broker.Store, id, dir string, log *slog.Logger, changes ...func(*estate.Service)) (s *estate.Service, stop func()) {
	check(tb, broker.CreateStreams(tb.Context(), store, level.Two))
	shell := commands.New(broker.NewLog(store), store.Subjects(), events.Incarnation(id+":00000001"))
	shell.Observe(events.CompanyApplied{Level: level.Two})
	document := "company: {name: Acme}\nestate: {}\nroles:\n  - {handle: dev, runner: {echo: {}}}\n  - {handle: support, runner: {exec: [a]}, documents: [help/, skills/taken.md]}\n"
	for i := range seats {
		document += fmt.Sprintf("  - {handle: s%d, kind: human}\n", i)
	}
	c, err := company.Parse("company.yaml", []byte(document))
	check(tb, err)
	s = estate.New(estate.Deps{
		Timings: estate.Timings{Sweep: time.Second, Heartbeat: time.Minute, StallAfter: time.Minute, ObjectGrace: time.Hour},
		Store:   store, Shell: shell, Log: log, Changed: func() {}, Company: func() company.Company { return c },
		Peers: func() ([]records.CopyStatus, error) { return nil, nil },
		OpenDisk: func(ctx context.Context) (estate.Disk, error) {
			s, err := badgerstore.Open(ctx, dir, badgerstore.Options{Streams: []events.Stream{}})
			return badgerstore.NewTable(s), err
		},
	})
	for _, change := range changes {
		change(s)
	}

	s.Serve(noBus{})
	var wg sync.WaitGroup
	ctx, cancel := context.WithCancel(tb.Context())
	wg.Go(func() { _ = s.Run(ctx) })
	stop = func() { cancel(); wg.Wait() }
	tb.Cleanup(stop)
	eventually(tb, "the copy has started", func() bool { return !s.CatchingUp() })
	return s, stop
}

var quiet = slog.New(slog.DiscardHandler)

// fill starts a service on each server, and appends n tasks with texts of so many words.
func fill(tb testing.TB, brokers *natstest.Brokers, n, words int) (nodes []*estate.Service) {
	for i := range brokers.Len() {
		s, _ := start(tb, brokers.Store(i), fmt.Sprint("n", i), tb.TempDir(), quiet)
		nodes = append(nodes, s)
	}
	appendTasks(tb, nodes[0], n, words)
	for _, s := range nodes {
		awaitAnswer(tb, s, records.Request{Method: records.ListTasks})
	}
	return nodes
}

func appendTasks(tb testing.TB, s *estate.Service, n, words int) {
	zipf := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), 1.1, 2, 50_000)
	var tasks []events.Event
	for i := range n {
		var text strings.Builder
		for range words {
			text.WriteString(word(zipf.Uint64()))
		}
		op := records.OpID(fmt.Sprint(i))
		tasks = append(tasks, records.Record{
			Kind: events.EstateTask, ID: "t-" + op[:16], Generation: 1, Version: 1, By: "seat:s0", CreateOp: op, Text: text.String(),
			Task: events.TaskFields{Title: "Write the release notes", State: records.Open, Labels: []string{"docs"}, Order: uint64(i)},
		})
		if len(tasks) == 1024 || i == n-1 {
			check(tb, s.Shell.AppendEstate(tb.Context(), events.StreamEstate, tasks...))
			tasks = nil
		}
	}
}

// awaitAnswer waits until a level copy answers a read.
func awaitAnswer(tb testing.TB, s *estate.Service, q records.Request) (res records.Result) {
	eventually(tb, "a level copy answers", func() bool {
		res, _ = s.Do(tb.Context(), q)
		return res.Lag != nil && *res.Lag == 0
	})
	return res
}

func word(rank uint64) string {
	letters := []byte("      ")
	for i, n := 0, (rank+1)*2654435761; i < 5; i, n = i+1, n/26 {
		letters[i] = 'a' + byte(n%26)
	}
	return string(letters)
}

// claimAll has every seat claim until nothing is ready. A call is repeated until it is answered.
func claimAll(tb testing.TB, nodes []*estate.Service, claimed func(seat string, task *records.Task)) {
	var wg sync.WaitGroup
	for i := range seats {
		wg.Go(func() {
			seat := fmt.Sprint("s", i)
			for call, failures := 0, 0; ; {
				res, err := nodes[(i+failures)%len(nodes)].Do(tb.Context(), records.Request{Method: records.Claim, Kind: events.EstateTask, Owner: &seat, Op: records.OpID(seat, fmt.Sprint(call))})
				switch {
				case err != nil && failures < 20:
					failures++
				case err != nil:
					tb.Error(err)
					return
				case res.Task == nil:
					return
				default:
					claimed(seat, res.Task)
					call++
				}
			}
		})
	}
	wg.Wait()
}

func TestClaimsWhileLeadersDie(t *testing.T) {
	tasks, deaths := 150, 1
	if os.Getenv("TENURE_CASES") == "full" {
		tasks, deaths = 1000, 3
	}
	brokers := natstest.R3(t)
	nodes := fill(t, brokers, tasks, 0)
	var owners sync.Map
	var claims atomic.Int64
	var wg sync.WaitGroup
	wg.Go(func() {
		claimAll(t, nodes, func(seat string, task *records.Task) {
			if other, twice := owners.LoadOrStore(task.ID, seat); twice || *task.Owner != seat || task.Version != 2 {
				t.Errorf("%s got %+v, which %s has", seat, task, other)
			}
			claims.Add(1)
		})
	})
	for i := range deaths {
		leader := brokers.Leader(t, events.StreamEstate)
		eventually(t, "claims go on", func() bool { return claims.Load() > int64(i*tasks/deaths) })
		brokers.Stop(leader)
		brokers.Start(leader)
	}
	if wg.Wait(); claims.Load() != int64(tasks) { // a call that took two tasks reports only one
		t.Errorf("calls got %d of %d tasks", claims.Load(), tasks)
	}
}

func TestDeletedStreamIsRecoveredFromDisk(t *testing.T) {
	brokers, dir, ctx := natstest.R1(t), t.TempDir(), t.Context()
	s, stop := start(t, brokers.Store(0), "a", dir, quiet)
	text := records.LongText(strings.Repeat("\x01", records.MaxText))
	put := records.Request{Method: records.Put, Kind: events.EstatePage, ID: "p", Text: &text, Op: records.OpID("1")}
	get := records.Request{Method: records.Get, Kind: events.EstatePage, ID: "p"}
	_, err := s.Do(ctx, put)
	check(t, err)
	eventually(t, "the copy has the page", func() bool { _, err := s.Do(ctx, get); return err == nil })
	brokers.DeleteStream(t, "CREWLET_ESTATE")
	eventually(t, "reads are refused", func() bool { _, err := s.Do(ctx, get); return errcode.Is(err, errcode.EstateNotServed) })
	stop()
	s, _ = start(t, s.Store, "a", dir, quiet)
	_, _, err = s.Reanchor(ctx, records.Act{}, "a")
	check(t, err)
	eventually(t, "the copy serves", s.Level)
	if res, err := s.Do(ctx, get); err != nil || res.Page.Text != string(text) || res.Generation != 2 {
		t.Fatalf("generation %d: %v", res.Generation, err)
	}
	put.Version, put.Op = 1, records.OpID("2")
	_, err = s.Do(ctx, put)
	check(t, err)
}

// After a restart, the search index is filled while the copy applies what it has missed.
func TestSearchAfterARestart(t *testing.T) {
	brokers, dir := natstest.R1(t), t.TempDir()
	s, stop := start(t, brokers.Store(0), "a", dir, quiet)
	write := func(path, text string, version int) {
		page := records.Record{Kind: events.EstatePage, ID: path, Generation: 1, Version: version, Text: text, Deleted: text == ""}
		check(t, s.Shell.AppendEstate(t.Context(), events.StreamEstate, page))
	}
	appendTasks(t, s, 300, 0)
	for _, path := range []string{"kept", "edited", "deleted"} {
		write(path, "zebra", 1)
	}
	list := records.Request{Method: records.ListTasks, Limit: new(records.MaxLimit)}
	before := awaitAnswer(t, s, list).Cursors
	stop()
	write("edited", "violin", 2)
	write("deleted", "", 2)
	s, _ = start(t, s.Store, "a", dir, quiet)
	for query, want := range map[string]string{"zebra": "kept", "violin": "edited"} {
		if hits := awaitAnswer(t, s, records.Request{Method: records.Search, Query: query}).Hits; len(hits) != 1 || hits[0].ID != want {
			t.Errorf("%s: got %+v, want only %s", query, hits, want)
		}
	}
	if after := awaitAnswer(t, s, list).Cursors; !slices.Equal(before, after) {
		t.Errorf("the oldest tasks were %v, and are %v", before, after)
	}
}

func TestTwoCollectors(t *testing.T) {
	brokers, log, ctx := natstest.R1(t), &seattest.Records{}, t.Context()
	a, _ := start(t, brokers.Store(0), "a", t.TempDir(), log.Logger())
	b, _ := start(t, brokers.Store(0), "b", t.TempDir(), log.Logger())
	collect := func(objects int) {
		t.Helper()
		var wg sync.WaitGroup
		for _, s := range []*estate.Service{a, b} {
			wg.Go(func() {
				eventually(t, "the copy is level", func() bool {
					err := s.Collect(ctx)
					if err != nil && !errors.Is(err, events.ErrConflict) && !errors.Is(err, estate.ErrNotLevel) {
						t.Error(err)
					}
					return !errors.Is(err, estate.ErrNotLevel)
				})
			})
		}
		wg.Wait()
		if left, err := broker.ObjectsOf(a.Store).List(ctx); err != nil || len(left) != objects {
			t.Fatalf("got %+v, %v; want %d objects", left, err, objects)
		}
	}
	collect(0)
	data := bytes.Repeat([]byte{0xff, 1, 2}, 50_000)
	for _, q := range []records.Request{{ID: "damaged"}, {ID: "kept"}, {ID: "kept", Version: 1}, {ID: "kept", Version: 1}} { // the last is a repeat
		q.Op = records.OpID(fmt.Sprint(q.Version))
		_, err := a.PutFile(ctx, q, data)
		check(t, err)
	}
	collect(3)
	collect(3) // the replaced one is within its grace

	brokers.Publish(t, "$O.CREWLET_FILES.C.killed", data)
	a.EndObjectGrace()
	b.EndObjectGrace()
	collect(3) // the killed upload was seen only once
	collect(2)

	if log.Count("objects_missing") > 0 {
		t.Error("a false alarm")
	}
	brokers.DeleteMessage(t, "OBJ_CREWLET_FILES", 1)
	collect(2)
	status, err := a.Overview(ctx)
	check(t, err)
	if _, _, err := b.GetFile(ctx, "damaged", 0); !errcode.Is(err, errcode.ObjectMissing) || *status.ObjectsMissing != 1 || log.Count("objects_missing") == 0 {
		t.Errorf("a file without a chunk: %v, with %d counted as missing", err, *status.ObjectsMissing)
	}
	if _, got, err := b.GetFile(ctx, "kept", 0); !bytes.Equal(got, data) {
		t.Errorf("the named file has %d bytes: %v", len(got), err)
	}
}
