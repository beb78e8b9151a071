package budget_test

import (
	"math/rand/v2"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/budget"
)

func gauge(seat string, unit budget.Unit, limit int64) []budget.Gauge {
	return []budget.Gauge{{Cap: budget.Cap{Unit: unit, Limit: limit}, Seat: seat}}
}

// TestEqualStepsOvershootByLessThanOne lets steps begin, end and reach the ledger in any order.
func TestEqualStepsOvershootByLessThanOne(t *testing.T) {
	t.Parallel()
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		unit, cost := budget.Unit(r.IntN(2)), budget.Cost{1 + r.Int64N(50), 1 + r.Int64N(50)}
		room := budget.Room{Gauges: gauge([]string{"", "dev"}[r.IntN(2)], unit, r.Int64N(5000)), Rivals: 1 + r.IntN(3)}
		g, l := &room.Gauges[0], &room.Seat
		var flying, ended, charged []budget.Cost // what is held for each step
		for l.Steps > 0 || !g.Exhausted() {
			expected, known := l.Step.Cost()
			switch n := r.IntN(10); {
			case n < 7 && room.MayStep():
				if !known && l.Steps > 0 {
					t.Fatalf("seed %d: two steps of unknown cost", seed)
				}
				flying, l.Steps, l.Held = append(flying, expected), l.Steps+1, l.Held.Plus(1, expected)
			case n == 7 && len(flying) > 0:
				l.Step.Observe(cost, noon)
				ended, flying = append(ended, flying[0]), flying[1:]
			case n == 8 && len(ended) > 0:
				charged, ended, g.Used = append(charged, ended[0]), ended[1:], g.Used+cost[unit]
			case n == 9 && len(charged) > 0:
				l.Steps, l.Held, charged = l.Steps-1, l.Held.Plus(-1, charged[0]), charged[1:]
			}
		}
		if g.Used >= g.Limit+cost[unit] {
			t.Errorf("seed %d: steps of %d have used %d of %d", seed, cost[unit], g.Used, g.Limit)
		}
	}
}

// TestTurnsAndLaunchesStayWithinTheCap: only a seat's only turn looks at the cap before its launch.
func TestTurnsAndLaunchesStayWithinTheCap(t *testing.T) {
	t.Parallel()
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		room := budget.Room{Gauges: gauge("dev", budget.Turns, r.Int64N(60)), Seat: budget.Load{Launches: r.IntN(2) == 0}}
		g, l := &room.Gauges[0], &room.Seat
		for l.Runs > 0 || !g.Exhausted() {
			switch n := r.IntN(6); {
			case n < 4 && room.MayStart() && (l.Runs > 0 || !g.Exhausted()):
				l.Runs++
			case n == 4 && l.Counted < l.Runs:
				l.Counted, g.Used = l.Counted+1, g.Used+1
			case n == 5 && l.Counted > 0:
				if l.Launches && r.IntN(2) == 0 && (l.Runs > 1 || !g.Exhausted()) {
					g.Used++
				}
				l.Runs, l.Counted = l.Runs-1, l.Counted-1
			}
		}
		if g.Used != g.Limit {
			t.Errorf("seed %d: %d turns of %d", seed, g.Used, g.Limit)
		}
	}
}

func TestSeatsShareACapOfTheCompany(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rivals int
		others int64 // what another seat on the node holds
		want   int
	}{{1, 0, 100}, {4, 0, 25}, {2, 300, 50}, {2, 800, 20}, {2, 1000, 1}} {
		room := budget.Room{Gauges: gauge("", budget.Tokens, 1000), Rivals: c.rivals, Others: []budget.Load{{Held: budget.Cost{c.others}}}}
		for room.Seat.Step.Observe(budget.Cost{10}, noon); room.MayStep(); room.Seat.Steps++ {
			room.Seat.Held[budget.Tokens] += 10
		}
		if room.Seat.Steps != c.want {
			t.Errorf("%+v: %d steps at once", c, room.Seat.Steps)
		}
	}
}

// TestAgentsDivideTheDollars: together they get no more than is left, and each at least what a turn has cost.
func TestAgentsDivideTheDollars(t *testing.T) {
	t.Parallel()
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 2))
		cost, left := budget.Cost{budget.USD: 1 + r.Int64N(100)}, 100+r.Int64N(5000)
		room := budget.Room{Gauges: gauge("dev", budget.USD, left), Concurrency: 2 + r.IntN(50)}
		l := &room.Seat
		if share, whole := room.Dollars(0); share != left || !whole {
			t.Fatalf("seed %d: an agent of unknown cost gets %d of %d", seed, share, left)
		}
		l.Step.Observe(cost, noon)
		l.Turn.Observe(cost, noon)
		for l.Runs < room.Concurrency && room.MayStart() {
			l.Runs, l.Steps, l.Held = l.Runs+1, l.Steps+1, l.Held.Plus(1, cost)
			share, _ := room.Dollars(cost[budget.USD])
			if l.Held[budget.USD] += share - cost[budget.USD]; share < cost[budget.USD] || l.Held[budget.USD] > left {
				t.Fatalf("seed %d: agent %d gets %d, and all %d of %d", seed, l.Runs, share, l.Held[budget.USD], left)
			}
		}
		if want := min(room.Concurrency, int(left/cost[budget.USD])); l.Runs != want {
			t.Errorf("seed %d: %d agents run, want %d", seed, l.Runs, want)
		}
	}
}

func TestEstimateForgetsOnlyAsItLearns(t *testing.T) {
	t.Parallel()
	var e budget.Estimate
	for day, c := range []struct{ cost, want int64 }{{90, 90}, {10, 90}, {20, 20}} {
		e.Observe(budget.Cost{c.cost}, noon.AddDate(0, 0, day))
		if got, known := e.Cost(); got[budget.Tokens] != c.want || !known {
			t.Errorf("day %d: got %v, want %d", day, got, c.want)
		}
	}
}
