package vitals_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/vitals"
)

func second(n int) time.Time { return time.Unix(int64(1_000_000+n), 0) }

func having(server string, round int, mark vitals.Mark) vitals.Status {
	return vitals.Status{Server: server, Run: "1", Round: uint64(round), Marks: map[string]vitals.Mark{"S": mark}}
}

func TestComparison(t *testing.T) {
	with := func(messages uint64) vitals.Mark {
		return vitals.Mark{Group: "g", Index: 20, Last: 12, Messages: messages}
	}
	changed := func(m vitals.Mark, change func(*vitals.Mark)) vitals.Mark {
		change(&m)
		return m
	}

	for name, c := range map[string]struct {
		own      vitals.Mark
		others   []vitals.Mark
		crashed  bool
		lost     int64
		differs  string
		complete bool
	}{
		"equal":                 {own: with(9), others: []vitals.Mark{with(9), with(9)}, complete: true},
		"fewer":                 {own: with(7), others: []vitals.Mark{with(9), with(9)}, lost: 2, differs: "2 fewer"},
		"more":                  {own: with(9), others: []vitals.Mark{with(7), with(7)}, differs: "2 more", complete: true},
		"like one other":        {own: with(7), others: []vitals.Mark{with(9), with(7)}, complete: true},
		"the others disagree":   {own: with(7), others: []vitals.Mark{with(9), with(8)}, differs: "2 fewer"},
		"one witness":           {own: with(7), others: []vitals.Mark{with(9)}, differs: "2 fewer"},
		"the others crashed":    {own: with(7), others: []vitals.Mark{with(9), with(9)}, crashed: true, differs: "2 fewer"},
		"a purge is on its way": {own: changed(with(7), func(m *vitals.Mark) { m.Index++ }), others: []vitals.Mark{with(9), with(9)}, complete: true},
		"its clock is ahead":    {own: changed(with(7), func(m *vitals.Mark) { m.First = 3 }), others: []vitals.Mark{with(9), with(9)}, complete: true},
		"it catches up":         {own: vitals.Mark{Group: "g", Last: 5, Messages: 5}, others: []vitals.Mark{with(9), with(9)}},
	} {
		var comparison vitals.Comparison
		for round := range 10 {
			others := []vitals.Status{{Server: "without-a-replica", Run: "1", Round: uint64(round)}}
			for i, mark := range c.others {
				s := having(string(rune('b'+i)), round, mark)
				s.Crashed = c.crashed
				others = append(others, s)
			}

			if stream, _ := comparison.Lost(3); stream != "" {
				t.Errorf("%s: a verdict after only %d rounds", name, round)
			}
			if comparison.Settled() {
				t.Errorf("%s: settled after only %d rounds", name, round)
			}
			comparison.Observe(having("a", round, c.own), others, second(round))
		}

		_, lost := comparison.Lost(len(c.others) + 1)
		differs := comparison.Problem(second(3600))
		if lost != c.lost || (differs == "") != (c.differs == "") || !strings.Contains(differs, c.differs) {
			t.Errorf("%s: lost %d and %q, want %d and %q", name, lost, differs, c.lost, c.differs)
		}
		if lacks := comparison.Lacks() != ""; lacks != (strings.Contains(c.differs, "fewer") || name == "like one other") {
			t.Errorf("%s: it lacks messages: %v", name, lacks)
		}
		if comparison.Complete(3) != c.complete || comparison.Problem(second(30)) != "" {
			t.Errorf("%s: complete is %v, and the early problem %q", name, comparison.Complete(3), comparison.Problem(second(30)))
		}
	}
}

// Three servers apply one log of writes and purges, each with a lag of its own. In every second seed, one has lost a message.
func TestOnlyTheDamagedCopyIsOutvoted(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 0))
		log := []vitals.Mark{{Index: 1, Last: 10, Messages: 10}}
		damaged := seed%2 == 1

		var comparisons [3]vitals.Comparison
		var applied [3]int
		var outvoted [3]bool
		for round := range 300 {
			for range random.IntN(4) {
				log = append(log, after(log[len(log)-1], random.IntN(2) == 0))
			}

			var statuses []vitals.Status
			for i := range applied {
				applied[i] = max(applied[i], len(log)-1-random.IntN(3)*i)
				mark := log[applied[i]]
				if damaged && i == 1 {
					mark.Messages--
				}
				statuses = append(statuses, having(string(rune('a'+i)), round, mark))
			}

			for i := range comparisons {
				comparisons[i].Observe(statuses[i], []vitals.Status{statuses[(i+1)%3], statuses[(i+2)%3]}, second(round))
				stream, _ := comparisons[i].Lost(3)
				outvoted[i] = outvoted[i] || stream != ""
			}
		}

		if outvoted != [3]bool{false, damaged, false} {
			t.Fatalf("seed %d: outvoted are %v", seed, outvoted)
		}
	}
}

// A catch-up skips the messages that its source has replaced since the snapshot. If that source dies or lives on with
// later entries, the new copy can stay for seconds at the snapshot's position, with fewer messages than belong there.
func TestACopyThatHasJustCaughtUpIsNotOutvoted(t *testing.T) {
	const caughtUp = 10 // the round
	snapshot := vitals.Mark{Group: "g", Index: 20, Last: 12, Messages: 9}
	skipped := vitals.Mark{Group: "g", Index: 20, Last: 12, Messages: 7}
	later := vitals.Mark{Group: "g", Index: 22, Last: 14, Messages: 9}

	for _, servers := range []int{3, 5} {
		for fate, source := range map[string]func(round int) []vitals.Status{
			"repeats its last status": func(int) []vitals.Status { return []vitals.Status{having("z", caughtUp+2, snapshot)} },
			"is silent":               func(int) []vitals.Status { return nil },
			"goes on":                 func(round int) []vitals.Status { return []vitals.Status{having("z", round, later)} },
		} {
			var comparison vitals.Comparison
			for round := range 40 {
				own := skipped
				others := source(round)
				if round < caughtUp {
					own = vitals.Mark{}
				}
				if round <= caughtUp+2 { // its statuses are late
					others = []vitals.Status{having("z", round, snapshot)}
				}
				for i := range servers - 2 {
					others = append(others, having(string(rune('b'+i)), round, snapshot))
				}

				comparison.Observe(having("a", round, own), others, second(round))
				if stream, _ := comparison.Lost(servers); stream != "" {
					t.Errorf("%d servers, the source %s: outvoted in round %d", servers, fate, round)
					break
				}
			}
		}
	}
}

func after(m vitals.Mark, purge bool) vitals.Mark {
	m.Index++
	if purge {
		m.Messages = max(5, m.Messages-1)
		return m
	}

	m.Last++
	m.Messages++

	return m
}

func TestSlowDisk(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		own          time.Duration
		others       []time.Duration
		alarm, yield bool
	}{
		"much slower":       {500 * ms, []time.Duration{2 * ms, 3 * ms}, true, true},
		"slower, but quick": {100 * ms, []time.Duration{ms, ms}, false, false},
		"all are slow":      {900 * ms, []time.Duration{400 * ms, 500 * ms}, true, false},
		"two are slow":      {900 * ms, []time.Duration{ms, 500 * ms}, true, false},
		"one is away":       {900 * ms, []time.Duration{ms}, true, false},
		"one is unknown":    {900 * ms, []time.Duration{ms, 0}, true, false},
	} {
		own := vitals.Status{Flush: c.own}
		var others []vitals.Status
		for _, flush := range c.others {
			others = append(others, vitals.Status{Flush: flush})
		}

		var disk vitals.Disk
		if problem, yield := disk.Observe(own, others, 3, second(0)); problem != "" || yield {
			t.Errorf("%s: at once %q and %v", name, problem, yield)
		}
		if problem, yield := disk.Observe(own, others, 3, second(30)); (problem != "") != c.alarm || yield != c.yield {
			t.Errorf("%s: got %q and %v", name, problem, yield)
		}
	}
}

func TestOneSlowFlushIsNotTypical(t *testing.T) {
	var f vitals.Flushes
	for i, took := range []int{1, 1, 1, 4, 4, 4} {
		f.Begin(second(0))
		f.End(second(took), true)
		if got, want := f.Typical(second(0)), time.Duration(1+3*(i/5))*time.Second; got != want {
			t.Errorf("after %d flushes: %v, want %v", i+1, got, want)
		}
	}

	f.Begin(second(0))
	if got := f.Typical(second(60)); got != time.Minute {
		t.Errorf("with one that hangs: %v", got)
	}
}

// In a round, a server hears another (h) or none (.). A round lasts a second, and an hour at a pause (z).
func TestLink(t *testing.T) {
	for rounds, want := range map[string]bool{
		"h......h......h......":   true,
		"h......h......h......h":  true,
		"h......h......h.....h":   false,
		"h....................h":  false,
		"......h......h......h":   false,
		"h......h......h......hz": false,
	} {
		var link vitals.Link
		var problem string
		for i, round := range rounds {
			if round == 'z' {
				i += 3600
			}
			for range 4 {
				problem = link.Observe(round == 'h', second(i))
			}
		}
		if (problem != "") != want {
			t.Errorf("%s: got %q", rounds, problem)
		}
	}
}

func TestADamagedServerIsRemembered(t *testing.T) {
	heard := vitals.Heard{
		"b": {Status: vitals.Status{Server: "b"}.With(vitals.Damaged, "is damaged"), At: second(0)},
		"c": {Status: vitals.Status{Server: "c"}.With(vitals.SlowDisk, "is slow"), At: second(0)},
	}
	if known := heard.Known(second(60)); len(known) != 1 || known[0].Server != "b" || len(heard.Fresh(second(60))) > 0 {
		t.Errorf("a minute later: %v", known)
	}
}
