package election_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/election"
)

// A cluster has one Raft group, whose first leader is the server "a". It records campaigns, but holds no election.
type cluster struct {
	ids     []string
	servers map[string]*server
	cut     func(a, b string) bool // no message passes
	closed  bool                   // and the routes over a cut are closed
	shuffle *rand.Rand
}

type server struct {
	watch     election.Watch
	group     election.Group
	received  map[string]int64
	stands    bool
	old       bool // it sends no hello
	frozen    bool
	thawed    bool // since its last view
	campaigns int
	holds     bool
	won       int
}

func newCluster(size int) *cluster {
	c := &cluster{ids: []string{"a", "b", "c", "d", "e"}[:size], servers: map[string]*server{}, cut: isolating(), shuffle: rand.New(rand.NewPCG(1, 1))}
	for _, id := range c.ids {
		c.servers[id] = &server{
			watch: election.Watch{Self: id}, received: map[string]int64{}, stands: true,
			group: election.Group{Name: "G", Members: c.ids, Quorum: size/2 + 1, Leader: "a", Term: 1, Index: 10, WasLed: true},
		}
	}

	return c
}

func isolating(ids ...string) func(a, b string) bool {
	return func(a, b string) bool { return slices.Contains(ids, a) != slices.Contains(ids, b) }
}

func (c *cluster) run(rounds int) {
	for range rounds {
		for _, i := range c.shuffle.Perm(len(c.ids)) {
			if id := c.ids[i]; !c.servers[id].frozen && !c.servers[id].old {
				c.send(id, nil)
				c.look(id, true)
			}
		}
	}
}

func (c *cluster) send(from string, orphans map[string]election.Claim) {
	for _, to := range c.ids {
		s := c.servers[to]
		if to == from || c.cut(from, to) || s.old {
			continue
		}
		s.received[from]++
		s.watch.Hear(election.Hello{Server: from, Run: "run", Orphans: orphans})
		if len(orphans) > 0 && !s.frozen {
			c.look(to, false)
		}
	}
}

func (c *cluster) look(id string, newRound bool) {
	s := c.servers[id]
	links := map[string]election.Link{}
	for _, other := range c.ids {
		if other != id && (!c.closed || !c.cut(id, other)) {
			links[other] = election.Link{Run: "run", Received: s.received[other]}
		}
	}

	plan := s.watch.Look(election.View{NewRound: newRound, Thawed: s.thawed, Stands: s.stands, Links: links, Groups: []election.Group{s.group}})
	s.thawed = false
	s.campaigns += len(plan.Campaign)
	s.won += plan.Won
	s.holds = len(plan.Hold) > 0
	if plan.Tell != nil {
		c.send(id, plan.Tell)
	}
}

// those returns the IDs of the servers for which is returns true, as one word.
func (c *cluster) those(is func(*server) bool) (ids string) {
	for _, id := range c.ids {
		if is(c.servers[id]) {
			ids += id
		}
	}

	return ids
}

func (c *cluster) candidates() string {
	return c.those(func(s *server) bool { return s.campaigns > 0 })
}
func (c *cluster) holders() string { return c.those(func(s *server) bool { return s.holds }) }

func (c *cluster) kill(ids ...string) {
	c.cut = isolating(ids...)
	c.closed = true
	for _, id := range ids {
		c.servers[id].frozen = true
	}
}

func (c *cluster) vacate(term uint64) {
	for _, s := range c.servers {
		s.group.Leader, s.group.Term, s.campaigns = "", term, 0
	}
}

func TestWhoCampaignsAndWhoHolds(t *testing.T) {
	for name, test := range map[string]struct {
		fault               func(*cluster)
		rounds              int
		candidates, holders string
	}{
		"calm":                     {func(*cluster) {}, 100, "", ""},
		"a killed leader":          {func(c *cluster) { c.kill("a") }, 1, "b", ""},
		"the first one is ignored": {func(c *cluster) { c.kill("a") }, 12, "bc", ""},
		"a killed follower":        {func(c *cluster) { c.kill("c") }, 100, "", ""},
		"two are killed":           {func(c *cluster) { c.kill("a", "b") }, 100, "", "c"},
		"a leader that is late":    {func(c *cluster) { c.servers["a"].frozen = true }, 5, "", ""},
		"a frozen leader":          {func(c *cluster) { c.servers["a"].frozen = true }, 7, "b", ""},
		"a follower is cut off":    {func(c *cluster) { c.cut = isolating("c") }, 100, "", "c"},
		"the leader is cut off":    {func(c *cluster) { c.cut = isolating("a") }, 7, "b", ""},
		"a handover":               {func(c *cluster) { c.vacate(2) }, 7, "", ""},
		"a handover that is lost":  {func(c *cluster) { c.vacate(2) }, 10, "a", ""},
		"the longer log":           {func(c *cluster) { c.servers["c"].group.Index++; c.kill("a") }, 1, "c", ""},
		"one may not stand":        {func(c *cluster) { c.servers["b"].stands = false; c.kill("a") }, 1, "c", ""},
		"one has just started":     {func(c *cluster) { c.servers["b"].group.WasLed = false; c.kill("a") }, 1, "c", ""},
		"another term":             {func(c *cluster) { c.servers["c"].group.Term++; c.kill("a") }, 100, "", ""},
		"a removed server":         {func(c *cluster) { c.servers["b"].group.Members = []string{"a", "c"}; c.kill("a") }, 1, "", "b"},
		"a first election":         {func(c *cluster) { c.servers["c"].group.WasLed = false; c.kill("a", "b") }, 100, "", ""},
		"only the link to the leader": {func(c *cluster) {
			c.cut = func(a, b string) bool { return a+b == "ac" || a+b == "ca" }
		}, 100, "", ""},
	} {
		c := newCluster(3)
		c.run(3)
		test.fault(c)
		c.run(test.rounds)
		if c.candidates() != test.candidates || c.holders() != test.holders {
			t.Errorf("%s: %q campaign and %q hold, want %q and %q", name, c.candidates(), c.holders(), test.candidates, test.holders)
		}
	}
}

// A server of 0.6.0 sends no hello. If it counted as silent, the only new one could hold its timers for ever.
func TestAServerWithoutHellosIsSilentOnlyWithoutRoutes(t *testing.T) {
	c := newCluster(3)
	c.servers["a"].old, c.servers["b"].old = true, true
	if c.run(100); c.candidates()+c.holders() != "" {
		t.Errorf("%q campaign and %q hold", c.candidates(), c.holders())
	}

	c.kill("a", "b")
	if c.run(1); c.holders() != "c" {
		t.Errorf("without routes, %q hold", c.holders())
	}
}

func TestARestartedServerIsNotJudgedByItsFormerHellos(t *testing.T) {
	w := election.Watch{Self: "b"}
	view := election.View{NewRound: true, Links: map[string]election.Link{"a": {Run: "first"}}, Groups: []election.Group{newCluster(3).servers["b"].group}}
	w.Look(view)
	w.Hear(election.Hello{Server: "a", Run: "first"})

	view.Links["a"] = election.Link{Run: "second"}
	for range 100 {
		if plan := w.Look(view); len(plan.Hold) > 0 {
			t.Fatal("it holds its timer")
		}
	}
}

func TestAClaimThatIsNotRepeatedEnds(t *testing.T) {
	c := newCluster(3)
	c.run(3)
	c.servers["b"].watch.Hear(election.Hello{Server: "c", Run: "run", Orphans: map[string]election.Claim{"G": {Term: 1}}})
	c.run(7)

	c.cut = func(a, b string) bool { return a+b == "ab" || a+b == "ba" }
	if c.run(100); c.candidates() != "" {
		t.Errorf("%q campaign", c.candidates())
	}
}

func TestFailedElectionsAreRepeatedEverMoreSlowly(t *testing.T) {
	c := newCluster(3)
	c.run(3)
	c.kill("a")

	var waits []int
	for term := uint64(2); term < 10; term++ {
		rounds := 0
		for ; rounds < 100 && c.candidates() == ""; rounds++ {
			c.run(1)
		}
		waits = append(waits, rounds/4*4)
		c.vacate(term)
	}
	if want := []int{0, 4, 8, 16, 32, 100, 100, 100}; !slices.Equal(waits, want) {
		t.Errorf("campaigns after about %v rounds, want %v", waits, want)
	}
}

func TestCampaignsThatNATSIgnoresAreBounded(t *testing.T) {
	c := newCluster(3)
	c.run(3)
	c.kill("a")
	c.run(1000)
	if n := c.servers["b"].campaigns; n < 2 || n > 20 {
		t.Errorf("%d campaigns in one term", n)
	}
}

func TestEachWonTermCountsOnce(t *testing.T) {
	c := newCluster(3)
	c.run(10)
	c.servers["a"].group.Term++
	if c.run(10); c.servers["a"].won != 2 || c.servers["b"].won != 0 {
		t.Errorf("a won %d and b %d, want 2 and 0", c.servers["a"].won, c.servers["b"].won)
	}
}

func eachSeed(t *testing.T, check func(c *cluster, random *rand.Rand) error) {
	t.Helper()
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		c := newCluster(3 + 2*random.IntN(2))
		c.shuffle = random
		for _, id := range c.ids {
			c.servers[id].group.Index += random.Uint64N(3)
		}
		c.run(3)

		if err := check(c, random); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// Whatever happens to a minority of followers, nobody campaigns, and exactly those that are cut off for long hold their timers.
func TestAMinorityNeverDeposesTheLeader(t *testing.T) {
	eachSeed(t, func(c *cluster, random *rand.Rand) error {
		minority := c.ids[len(c.ids)/2+1:]
		for range 20 {
			away := slices.DeleteFunc(slices.Clone(minority), func(string) bool { return random.IntN(2) == 0 })
			c.cut = isolating(away...)
			c.closed = random.IntN(2) == 0
			for _, id := range minority {
				c.servers[id].frozen = random.IntN(4) == 0
			}

			rounds := 1 + random.IntN(15)
			c.run(rounds)
			for _, id := range c.ids {
				s := c.servers[id]
				if judged := rounds > 7 && !s.frozen; judged && s.holds != slices.Contains(away, id) {
					return fmt.Errorf("%q are away, and %q hold", away, c.holders())
				}
			}
		}
		if c.candidates() != "" {
			return fmt.Errorf("%q campaign", c.candidates())
		}

		return nil
	})
}

// However a minority with the leader is lost, one server campaigns within a second, and none has a longer log.
func TestOneServerWithTheLongestLogReplacesALostLeader(t *testing.T) {
	eachSeed(t, func(c *cluster, random *rand.Rand) error {
		lost := c.ids[:1+random.IntN(len(c.ids)/2)]
		c.cut = isolating(lost...)
		if random.IntN(2) == 0 {
			c.kill(lost...)
		}
		c.run(9)

		winner := c.servers[c.candidates()]
		if winner == nil {
			return fmt.Errorf("%q campaign", c.candidates())
		}
		for _, id := range c.ids[len(lost):] {
			if c.servers[id].group.Index > winner.group.Index {
				return fmt.Errorf("%s campaigns, and %s has a longer log", c.candidates(), id)
			}
		}

		return nil
	})
}

func TestAVacancyIsFilledAtOnceOnlyAfterAReturn(t *testing.T) {
	const routesLast = 30 // rounds, after which NATS closes the routes to a frozen server
	for name, test := range map[string]struct {
		longest     string
		frozen, ago int // rounds
		want        string
	}{
		"a handover":                 {"a", 0, 0, ""},
		"a stall of one second":      {"a", 10, 0, ""},
		"a return":                   {"a", 50, 0, "a"},
		"a return of the best":       {"c", 50, 0, "c"},
		"a handover long after that": {"a", 50, 40, ""},
	} {
		c := newCluster(3)
		c.run(3)
		c.servers["c"].frozen = true
		c.run(min(test.frozen, routesLast))
		c.kill("c")
		c.run(test.frozen - routesLast)
		c.cut = isolating()
		c.servers["c"].frozen = false
		c.servers["c"].thawed = time.Duration(test.frozen)*election.Round > election.AwayAfter
		c.run(1 + test.ago)

		c.servers[test.longest].group.Index++
		for _, s := range c.servers {
			s.group.Leader = ""
			s.group.Term++
		}
		c.run(3)
		if got := c.those(func(s *server) bool { return s.campaigns > 0 }); got != test.want {
			t.Errorf("%s: %q campaigned, want %q", name, got, test.want)
		}
	}
}
