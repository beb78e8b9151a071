// Package election decides when a server of the event log calls an election, and when it must not. NATS alone waits 4 to 9
// seconds for a lost leader, and lets a server that is cut off raise its term, so that its return deposes the leader.
//
// A Raft group is an orphan to a server if it has no leader, or a silent one. Each server tells the others its orphans. If a
// majority has the same orphan in the same term, the one with the longest log campaigns. A server that hears no majority holds its
// election timer back.
//
// Raft allows a timer to fire at any moment, or never, so a mistake here costs time and never a write.
//
// The package counts rounds and not time, so a process that was starved or frozen does not blame the others.
package election

import (
	"maps"
	"slices"
	"time"
)

const (
	// Round is the least time between two rounds.
	Round = 100 * time.Millisecond
	// HelloEvery leaves room for two late hellos before a server is silent.
	HelloEvery = 2 * Round
	// AwayAfter is how long a server can stand still before its election timers may have run out, although its leaders are well.
	AwayAfter = awayRounds * Round

	// awayRounds without a message make a server's next one a return.
	awayRounds = 20
	// silentRounds without a message make a server silent. Claims last as long.
	silentRounds = 6
	// stragglerRounds is how long a majority waits for the claims of other members, one of which may have a longer log.
	stragglerRounds = 2
	// campaignRounds bounds the campaigns in one term. NATS ignores one until it has applied all that is committed.
	campaignRounds = 20
	// vacantStep is the first step for a group that has no leader, rather than a silent one. An election or a handover is
	// under way then, and should not be disturbed.
	vacantStep = 2
	// returnRounds is how long that does not hold after a server was away. Its timers have run out meanwhile, so it deposes
	// leaders, mostly without being able to win.
	returnRounds = 30
)

// pauses are the rounds before a campaign. Each new term takes the next step, so that an election among slow disks gets to its
// end. After the last, the group is left to NATS.
var pauses = [...]int{0, 4, 8, 16, 32}

// A Hello is what a server tells the others.
type Hello struct {
	Server  string           `json:"server"` // its ID in Raft
	Run     string           `json:"run"`
	Orphans map[string]Claim `json:"orphans,omitzero"` // by group; nil changes nothing
}

// A Claim says that a group is an orphan.
type Claim struct {
	Term   uint64 `json:"term"`
	Index  uint64 `json:"index"`  // fixed within a term, so that all servers compare the same numbers
	Stands bool   `json:"stands"` // the server would campaign
}

// A Link is the open routes to one server.
type Link struct {
	Run      string
	Received int64 // messages
}

// A Group is a Raft group, as this server knows it.
type Group struct {
	Name    string
	Members []string
	Quorum  int
	Leader  string // "" for none
	Term    uint64
	Index   uint64 // of its last entry
	WasLed  bool   // since this server's start; a group's first election is NATS's own
}

// A View is what a server sees at one moment.
type View struct {
	NewRound bool
	Thawed   bool            // this server has stood still for AwayAfter since the last view
	Stands   bool            // this server may campaign
	Links    map[string]Link // by server
	Groups   []Group
}

// A Plan is what to do about a View.
type Plan struct {
	Tell     map[string]Claim // the Orphans of a Hello; nil if none is due
	Campaign []Group
	Hold     []Group // whose election timers must start anew
	Won      int     // groups that this server has come to lead
}

// Watch is what a server remembers between views. Only Self must be set.
type Watch struct {
	Self string

	links     map[string]Link
	peers     map[string]peer // all that it has met
	orphans   map[string]orphan
	led       map[string]uint64 // the term of each group that Self leads
	returning int               // what is left of returnRounds
}

type peer struct {
	quiet   int    // rounds since a message came
	greeted string // the run that has said hello
	claims  map[string]Claim
	age     int // of claims, in rounds
}

type orphan struct {
	Claim
	step   int // in pauses
	waited int // rounds in this term
	tried  bool
}

// Hear notes a hello. It is ignored until a view has shown that server.
func (w *Watch) Hear(h Hello) {
	p, met := w.peers[h.Server]
	if !met {
		return
	}

	p.greeted = h.Run
	if h.Orphans != nil {
		p.claims, p.age = h.Orphans, 0
	}
	w.peers[h.Server] = p
}

// HearsAny reports whether a message of any server has come lately.
func (w *Watch) HearsAny() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(w.links)), func(id string) bool { return w.peers[id].quiet < silentRounds })
}

// Look takes a view, and decides.
func (w *Watch) Look(v View) Plan {
	w.listen(v)

	var plan Plan
	orphans := map[string]orphan{}
	claims := map[string]Claim{}
	led := map[string]uint64{}
	for _, g := range v.Groups {
		heard := slices.DeleteFunc(slices.Clone(g.Members), w.silent)
		switch {
		case g.Leader == w.Self:
			led[g.Name] = g.Term
			if w.led[g.Name] != g.Term {
				plan.Won++
			}
		case g.WasLed && len(heard) < min(g.Quorum, len(g.Members)):
			plan.Hold = append(plan.Hold, g)
		case g.Leader == "" || w.silent(g.Leader):
			o := w.follow(g, v)
			if (v.NewRound || !o.tried) && w.due(g, o, heard) {
				o.tried = true
				plan.Campaign = append(plan.Campaign, g)
			}
			orphans[g.Name], claims[g.Name] = o, o.Claim
		}
	}

	same := maps.EqualFunc(orphans, w.orphans, func(a, b orphan) bool { return a.Claim == b.Claim })
	if !same || (v.NewRound && len(claims) > 0) {
		plan.Tell = claims
	}
	w.orphans, w.led = orphans, led

	return plan
}

// listen takes any message as a sign of life: a busy server's hellos may wait behind its other work.
func (w *Watch) listen(v View) {
	if w.peers == nil {
		w.peers = map[string]peer{}
	}

	if v.Thawed {
		w.returning = returnRounds
	} else if v.NewRound {
		w.returning = max(w.returning-1, 0)
	}

	for id, link := range v.Links {
		p := w.peers[id]
		if v.NewRound {
			p.quiet++
			p.age++
		}
		before := w.links[id]
		isNew := link.Run != before.Run
		if isNew || link.Received > before.Received {
			if p.quiet > awayRounds && link.Run == p.greeted {
				w.returning = returnRounds
			}
			p.quiet = 0
		}
		if isNew || p.age > silentRounds {
			p.claims = nil
		}
		w.peers[id] = p
	}
	w.links = maps.Clone(v.Links)
}

// silent does not judge a linked server that has not said hello, such as one of an older release.
func (w *Watch) silent(id string) bool {
	link, linked := w.links[id]
	quiet := w.peers[id].greeted == link.Run && w.peers[id].quiet >= silentRounds

	return id != w.Self && (!linked || quiet)
}

// follow returns the state of an orphan after a view.
func (w *Watch) follow(g Group, v View) orphan {
	o, known := w.orphans[g.Name]
	fresh := orphan{Claim: Claim{Term: g.Term, Index: g.Index}}
	switch {
	case !known && g.Leader == "" && w.returning == 0:
		o = fresh
		o.step = vacantStep
	case !known:
		o = fresh
	case o.Term != g.Term:
		fresh.step = o.step + 1
		o = fresh
	case v.NewRound:
		o.waited++
	}
	o.Stands = v.Stands && g.WasLed && slices.Contains(g.Members, w.Self)

	return o
}

// due reports whether this server should campaign now. heard are the members that are not silent.
func (w *Watch) due(g Group, o orphan, heard []string) bool {
	if !o.Stands || o.step >= len(pauses) {
		return false
	}

	agree := 1
	for _, id := range heard {
		theirs, claimed := w.peers[id].claims[g.Name]
		if !claimed || theirs.Term != o.Term {
			continue
		}
		// NATS does not let a server campaign while it catches up, so a tie holds this one back only for a while.
		winsTie := id < w.Self && o.waited < pauses[o.step]+campaignRounds/2
		isBetter := theirs.Index > o.Index || (theirs.Index == o.Index && winsTie)
		if theirs.Stands && isBetter {
			return false
		}
		agree++
	}

	late := o.waited - pauses[o.step]
	if agree < len(heard) {
		late -= stragglerRounds
	}

	return agree >= g.Quorum && late >= 0 && late < campaignRounds
}
