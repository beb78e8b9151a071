package sim_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/test/sim"
)

// busySeats is how many seats still get mail during a lull.
const busySeats = 5

func (w *world) inLull(at time.Duration) bool {
	return slices.ContainsFunc(w.script.Steps, func(s sim.Step) bool { return s.Do == sim.Lull && s.At <= at && at < s.At+s.For })
}

// recipient draws a seat to send mail to.
func (w *world) recipient(draw *rand.Rand) string {
	seats := slices.DeleteFunc(slices.Clone(w.script.Seats), sim.InTeam)
	if at := time.Since(w.began); w.inLull(at) {
		seats = seats[:min(len(seats), busySeats)]
	}
	return seats[draw.IntN(len(seats))]
}

// maybeAsk ends some turns with a question to another seat. Turns on questions and answers ask too, so that
// questions nest.
func (a agent) maybeAsk(ctx context.Context, req runner.Request, calls runner.Calls) error {
	draw := drawFor(a.p.w.script.Seed, "ask", req.Seat, req.Events[0].ID, req.Attempt)
	if draw.IntN(8) != 0 {
		return nil
	}
	text := fmt.Sprintf("%s at %s", req.Events[0].ID, time.Now().Format(time.StampNano))
	a.p.w.judge.Asks(ctx.Value(turnKey{}).(*deeds).Deed, text)
	a.p.gate.wait()
	err := a.call(ctx, calls, "q", tool.NameAsk, fmt.Sprintf(`{"to":%q,"question":%q}`, a.p.w.recipient(draw), text))
	if errors.Is(err, runner.ErrFenced) {
		return err
	}
	a.linger(ctx, req)
	return nil // if it was refused, the agent answers without
}

// reflect is a reflection: it writes memory, often for long enough that mail interrupts it, and sometimes fails.
func (a agent) reflect(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	a.p.gate.wait()
	if a.p.dead.Load() {
		return runner.Reply{}, errNobody
	}
	began := sim.Deed{Seat: req.Seat, Epoch: req.Epoch, Owner: a.p.Self, Start: true, Reflection: true, At: time.Now()}
	a.p.w.judge.Did(began)
	defer a.p.w.judge.Ended(began)
	defer a.watchStop(ctx, began)()
	defer a.p.idle(a.p.w.laneOf(began))
	draw := drawFor(a.p.w.script.Seed, "reflect", req.Seat, began.At.UnixNano())
	for i := range 2 {
		if err := pass(ctx, shortest+time.Duration(draw.IntN(10_000))*time.Millisecond); err != nil {
			return runner.Reply{}, err
		}
		a.p.gate.wait()
		if err := a.learn(ctx, req, calls, draw, fmt.Sprint(i)); err != nil {
			return runner.Reply{}, err
		}
	}
	if draw.IntN(10) == 0 {
		return runner.Reply{}, errors.New("the reflection fails")
	}

	return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
}

// drop has an operator drop waiting mail.
func (w *world) drop(s sim.Step) {
	for range s.Times {
		if seat, seq := w.judge.ChooseDrop(); seq != 0 {
			w.ask(s.Do, operation.DropWaiting{Handle: seat, Positions: []uint64{seq}}, func(graph.Done) { w.judge.Dropped(seq, time.Now()) })
		}
	}
}

func TestJudgeCountsAnswers(t *testing.T) {
	for _, c := range []struct {
		answers []string
		faults  int
	}{{nil, 1}, {[]string{"a"}, 0}, {[]string{"a", "a"}, 0}, {[]string{"a", "b"}, 1}} {
		j, data := sim.NewJudge(time.Minute), []byte(`{"question":"why?"}`)
		j.Logged(events.Recorded{Event: events.CompanyApplied{Seats: []events.RosterSeat{{Handle: "dev"}}}}, time.Time{})
		j.Mailed(events.Mail{Type: events.A2ARequest, ID: "q", Source: "dev", Handle: "ops", Data: data}, 1, time.Time{})
		for _, id := range c.answers {
			j.Mailed(events.Mail{Type: events.A2AMessage, ID: id, Source: "ops", Handle: "dev", Data: data}, 2, time.Time{})
			j.Excuse(sim.Unwritten, "dev", id)
		}
		if got := j.Finish(nil); len(got) != c.faults {
			t.Errorf("answers %q: got %q, want %d faults", c.answers, got, c.faults)
		}
	}
}
