package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// The seats of a team get no mail but requests, and the questions that those cause.
const (
	teamPrefix = "team-"

	JournaledLead = teamPrefix + "journal" // runs again from its start after each job
	PlainLead     = teamPrefix + "plain"   // goes on from each job's result
)

// Colleagues returns the seats that the leads ask.
func Colleagues() []string { return []string{teamPrefix + "1", teamPrefix + "2", teamPrefix + "3"} }

// InTeam reports whether a seat is a lead or one of its colleagues.
func InTeam(seat string) bool { return strings.HasPrefix(seat, teamPrefix) }

// DrawTeam makes the script of a seed in which a team works on requests, and an operator cancels some of them.
func DrawTeam(seed uint64) Script {
	const requests = 16
	r := rand.New(rand.NewPCG(seed, 0x7ea3))
	team := append(Colleagues(), JournaledLead, PlainLead)
	d := drawing{r, []string{"a", "b", "c", "d"}, team}
	s := Script{Seed: seed, TTL: drawnTTL, Nodes: d.nodes[:3], Seats: append([]string{"s1"}, team...), Mail: 2 * time.Second, For: 90 * time.Second}

	uncounted := r.IntN(3) == 0
	for at := 10 * time.Second; at < s.For; at += d.ms(1, 12_000) {
		if step := d.step(at, uncounted); !endsWork(step) {
			s.Steps = append(s.Steps, step)
		}
	}
	for _, do := range []Verb{Crash, Crash, Stop, Cut, Leave} { // each befalls a node that has a part in the work
		s.Steps = append(s.Steps, Step{At: d.ms(12_000, 80_000), Do: do, Seat: d.one(JournaledLead, PlainLead, d.seat()), For: d.ms(2000, 25_000)})
	}

	for i := range requests {
		step := Step{At: d.ms(8000, 65_000), Do: Request, Seat: []string{JournaledLead, PlainLead}[i%2]}
		if i >= requests/2 {
			step.How = d.one("cancel", "endless")
			step.For = d.ms(1, []int{1500, 6000, 24_000}[r.IntN(3)])
		}
		s.Steps = append(s.Steps, step)
	}
	slices.SortStableFunc(s.Steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })

	return s
}

// endsWork reports whether a step may keep a request from its reply by design.
func endsWork(s Step) bool {
	return s.Do == Remove || s.Do == Turns || (s.Do == Pause && s.How == "turn")
}
