package alarm_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

type fleet struct {
	*seattest.Fleet
	t          *testing.T
	unwritable atomic.Bool
}

func inFleet(t *testing.T, test func(*fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fleet{Fleet: seattest.New(t, 45*time.Second), t: t}
		test(f)
	})
}

func never(alarm.Key) bool { return false }

func (f *fleet) gate(_ context.Context, write func() error) error {
	if f.unwritable.Load() {
		return errors.New("no room")
	}

	return write()
}

func (f *fleet) board(node string) *alarm.Board {
	b := &alarm.Board{
		Node: node, Cell: fleetstate.Cell[alarm.State]{Broker: f.Conn, Name: "alarms", Gate: f.gate}, Log: slog.New(slog.DiscardHandler),
		Removed: never, Calls: func() []alarm.Call { return nil },
	}
	go b.Run(f.t.Context())

	return b
}

// shows checks a board's alarms once every node has merged.
func (f *fleet) shows(b *alarm.Board, want string) {
	f.t.Helper()
	f.Advance(2*alarm.Interval + time.Second)

	var got []string
	all, known := b.Recent()
	for _, a := range all {
		got = append(got, a.Text())
	}
	if !known || strings.Join(got, "; ") != want {
		f.t.Fatalf("%s shows %q (known: %t), want %q", b.Node, got, known, want)
	}
}

func call(tool, status string) health.Use {
	return health.Use{Kind: health.Server, Seat: "support", Name: "velo", Tool: tool, Status: status}
}

func TestABrokenToolAmongOthersThatWork(t *testing.T) {
	inFleet(t, func(f *fleet) {
		a := f.board("a")
		for range 3 {
			f.shows(a, "")
			a.Report(call("waive", "500"))
			a.Report(call("booking", ""))
		}
		f.shows(a, "3 calls to waive failed: 500")

		if err := f.board("b").MarkSeen(f.t.Context(), "server/support/velo", "ada"); err != nil {
			f.t.Fatal(err)
		}
		for range 3 {
			f.shows(a, "")
			a.Report(call("waive", "500"))
		}
		f.shows(a, "3 calls to velo failed: 500")
	})
}

// Whichever nodes hold a seat in turn, and whenever writes fail, all come to show how its newest calls went.
func TestNodesAgree(t *testing.T) {
	for seed := range uint64(20) {
		inFleet(t, func(f *fleet) {
			draw := rand.New(rand.NewPCG(seed, 0))
			boards := []*alarm.Board{f.board("a"), f.board("b"), f.board("c")}
			for range 20 {
				holder := boards[draw.IntN(len(boards))]
				f.unwritable.Store(draw.IntN(3) == 0)
				holder.Report(call("booking", ""))

				want := ""
				for n := range draw.IntN(6) {
					f.Advance(time.Duration(draw.IntN(8)) * time.Second)
					holder.Report(call("booking", "401"))
					if n >= 2 {
						want = fmt.Sprintf("%d calls to velo failed: 401", n+1)
					}
				}
				f.shows(holder, want)

				f.unwritable.Store(false)
				f.shows(boards[draw.IntN(len(boards))], want)
			}
		})
	}
}

func TestProbes(t *testing.T) {
	inFleet(t, func(f *fleet) {
		var repaired atomic.Bool
		p := alarm.Probes{
			Board: f.board("a"), Unread: new(sync.Map),
			FreeBytes: func() (uint64, error) { return map[bool]uint64{false: 300 << 20, true: 1 << 30}[repaired.Load()], nil },
			Needs:     func(name string) bool { return name == "ours" && !repaired.Load() },
			Secret:    func(context.Context, string) (string, error) { return "", errors.New("missing") },
		}
		p.Unread.Store("ours", true)
		p.Unread.Store("of-a-draft", true)
		go p.WatchDisk(f.t.Context())
		go p.WatchSecrets(f.t.Context())

		f.Advance(time.Minute)
		f.shows(p.Board, "its disk has only 300 MB left; the secret ours cannot be read")

		p.Unread.Clear() // as after a restart
		repaired.Store(true)
		f.Advance(time.Minute)
		f.shows(p.Board, "")
	})
}

func TestAlarmsThatNoUseCanEnd(t *testing.T) {
	now := time.Now()
	model := alarm.Key{Kind: health.Provider, Node: "a", Name: "main/big"}
	state := alarm.State{Failures: []alarm.Failure{{Key: model, Last: now}}}
	model.Node = "b"
	elsewhere := alarm.News{Node: "b", Worked: map[alarm.Key]bool{model: true}, Removed: never}
	removed := alarm.News{Removed: func(k alarm.Key) bool { return alarm.Removed(company.Company{}, k) }}

	for i, c := range []struct {
		news  alarm.News
		after time.Duration
		left  int
	}{
		{elsewhere, 9 * time.Minute, 1},
		{elsewhere, 10 * time.Minute, 0},
		{alarm.News{Removed: never}, 23 * time.Hour, 1},
		{alarm.News{Removed: never}, 24 * time.Hour, 0},
		{removed, 0, 0},
	} {
		if got := state.Merge(c.news, now.Add(c.after)).List(); len(got) != c.left {
			t.Errorf("case %d leaves %v", i, got)
		}
	}
}

func TestACallStaysUntilItIsSeen(t *testing.T) {
	now := time.Now()
	news := alarm.News{Calls: []alarm.Call{{Job: "job-1", At: now}}}
	state := alarm.State{}.Merge(news, now)
	if got := state.Merge(alarm.News{}, now.AddDate(1, 0, 0)).List(); len(got) != 1 {
		t.Errorf("after a year: %v", got)
	}

	state = state.MarkSeen("job-1", now)
	for day := range 10 {
		state = state.Merge(news, now.AddDate(0, 0, day))
		if got := state.List(); len(got) > 0 {
			t.Errorf("it is back on day %d", day)
		}
	}
	if len(state.Calls) > 0 {
		t.Errorf("it is never forgotten: %v", state)
	}
}

func TestTheStateFitsAMessage(t *testing.T) {
	now := time.Now()
	news := alarm.News{Removed: never}
	for i := range 2000 {
		name := fmt.Sprintf("%064d", i)
		news.Calls = append(news.Calls, alarm.Call{Job: name, Seat: name, Tool: name, Approver: name, Asked: name, At: now})
		news.Failing = append(news.Failing, alarm.Failure{Key: alarm.Key{Seat: name, Name: name, Tool: name}, Status: name, Since: now, Last: now})
	}

	if data, _ := json.Marshal(alarm.State{}.Merge(news, now)); len(data) > 700<<10 {
		t.Errorf("it has %d bytes", len(data))
	}
}

func TestMoreCallsThanFitAreEachShownOnce(t *testing.T) {
	now := time.Now()
	var news alarm.News
	for i := range 1100 {
		news.Calls = append(news.Calls, alarm.Call{Job: fmt.Sprint("job-", i), At: now.Add(time.Duration(i))})
	}

	var state alarm.State
	for _, want := range []int{1000, 100, 0} {
		state = state.Merge(news, now)
		if got := len(state.List()); got != want {
			t.Fatalf("%d alarms, want %d", got, want)
		}
		for _, a := range state.List() {
			state = state.MarkSeen(a.ID(), now)
		}
	}
}

func TestABrokenToolHidesNoRefusalOfEverybody(t *testing.T) {
	tool := alarm.Failure{Key: alarm.Key{Kind: health.Server, Name: "velo", Tool: "waive"}, Count: 3, Status: "500"}
	server := alarm.Failure{Key: alarm.Key{Kind: health.Server, Name: "velo"}, Count: 5, Status: "403", OfRequests: true}

	alone := alarm.State{Failures: []alarm.Failure{tool}}.List()[0]
	both := alarm.State{Failures: []alarm.Failure{server, tool}}.List()[0]
	if both.Severity <= alone.Severity || both.Text() != "3 calls to waive failed: 500, and 5 calls to velo failed: 403" {
		t.Errorf("%q has the severity %d, after %d", both.Text(), both.Severity, alone.Severity)
	}
}

func TestAnOutageGetsNoWorseWithEachTool(t *testing.T) {
	server := alarm.Failure{Key: alarm.Key{Kind: health.Server, Name: "velo"}}
	tool := alarm.Failure{Key: alarm.Key{Kind: health.Server, Name: "velo", Tool: "waive"}}

	alone := alarm.State{Failures: []alarm.Failure{server}}.List()[0]
	both := alarm.State{Failures: []alarm.Failure{server, tool}}.List()[0]
	if both != alone {
		t.Errorf("got %+v, want %+v", both, alone)
	}
}
