// Package finder decides what belongs to a customer who is to be erased (docs/design/history.md). Package eraser
// carries it out. A search works on traces and their links, which trace.go defines.
package finder

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// A Search finds the messages of one customer. Give it every message with Add, then those that Wanted asks for with
// Reconsider, until it wants none. Take returns what it has found, and the search can go on with newer messages.
//
// A colleague's message may be stored before the one that shows it to be the customer's. So the search keeps a hash of
// each link of every message, and need not read the streams twice.
type Search struct {
	key     Key
	kind    events.ErasureKind
	subject string

	known      map[link]bool // the customer's
	index      []indexed
	seed       maphash.Seed
	strangers  map[uint64]bool     // scopes in which somebody else has written, and the mail and chains of that
	firstUses  map[uint64]firstUse // by the hash of a mail's id
	candidates map[Ref]*candidate
	found      []*candidate // since the last Take
	units      map[[2]string]bool
	counts     map[string]int

	late      bool // see OnlyLateWrites
	completed time.Time
	reused    map[link]bool // by work that began after completed

	// Name is that of the sender or conversation, once a message has shown it.
	Name string
	// IsSeat, if set, tells the senders that are seats.
	IsSeat func(handle string) bool
}

var searched = streams.Searched()

type indexed struct {
	hash   uint64
	seq    uint64
	stream uint8 // its index in searched
}

type candidate struct {
	Trace
	own     bool // it names the customer, and nobody else has a share in it
	named   bool
	mixed   bool // it names her and another sender
	foreign bool // it names only other customers
	taken   bool
}

// NewSearch begins a search, or goes on from what earlier ones have recorded: the messages that showed that may be gone.
// With an empty subject it finds only what follows from the record.
func NewSearch(recorded Set, kind events.ErasureKind, subject string) *Search {
	return &Search{
		key: recorded.key, kind: kind, subject: subject, seed: maphash.MakeSeed(), known: maps.Clone(recorded.known), strangers: map[uint64]bool{},
		candidates: map[Ref]*candidate{}, units: map[[2]string]bool{}, counts: map[string]int{}, firstUses: map[uint64]firstUse{},
	}
}

// is reports whether a name is the customer's.
func (s *Search) is(kind events.ErasureKind, name string) bool {
	if kind != s.kind || name == "" || s.key.Digest(kind, name) != s.subject {
		return false
	}
	if !s.late {
		s.Name = name
	}
	return true
}

// classify compares a message's names with the customer's.
func (s *Search) classify(t Trace) *candidate {
	c := &candidate{Trace: t}
	scopeKind, scopeName, _ := strings.Cut(t.Scope, ":")
	inScope := s.is(events.ErasureKind(scopeKind), scopeName) || t.Scope == forgottenPrefix+s.subject
	stranger, other := false, false
	for _, sender := range t.Senders {
		hers := s.is(events.EraseSender, sender)
		c.named, other = c.named || hers, other || !hers
		stranger = stranger || !hers && strings.Contains(sender, ":") // a handle is of the company
	}
	c.own = inScope || c.named && !t.merged || s.is(events.EraseSender, t.about) || s.is(events.EraseConversation, t.Conversation) ||
		s.is(events.EraseSender, t.asker)
	named := c.own || c.named
	c.own = c.own && !s.late

	if c.own && len(t.kept) > 0 {
		c.Chains = s.ownChains(t)
	}
	if s.kind != events.EraseSender || s.subject == "" {
		return c
	}
	ofOther := stranger && !t.several || scopeKind == string(events.EraseSender)
	c.foreign = !named && !t.merged && !t.inherited && ofOther
	if stranger {
		s.strangers[s.hash(scopeLink(t.Scope))], s.strangers[s.hash(scopeLink(conversationScope(t.Conversation)))] = true, true
		s.share(t)
	}
	c.mixed = c.named && other
	c.merged = c.merged || other && t.running
	return c
}

func (s *Search) hash(l link) uint64 { return maphash.String(s.seed, string(l)) }

// allLinks returns the links through any of which a message belongs to the customer.
func (t Trace) allLinks() []link {
	all := slices.Clip(t.links)
	if t.byTurn != "" {
		all = append(all, t.byTurn)
	}
	for _, chain := range t.Chains {
		all = append(all, chainLink(events.ChainToken(chain)))
	}
	if t.Scope != "" {
		all = append(all, scopeLink(t.Scope))
	}
	return all
}

// Add takes in a message.
func (s *Search) Add(t Trace) {
	if t.Seat == "" || s.spares(t) {
		return
	}
	s.noteUses(t)

	var links []link
	switch c := s.classify(t); {
	case c.own || c.named:
		s.candidates[t.Ref] = c
	case !c.foreign:
		links = slices.Concat(t.allLinks(), t.sources)
	case t.byTurn != "":
		links = []link{t.byTurn}
	}
	stream := uint8(slices.Index(searched, t.Stream)) //nolint:gosec // there are few
	for _, l := range links {
		s.index = append(s.index, indexed{s.hash(l), t.Seq, stream})
	}
}

// Reconsider takes in a message that Wanted has asked for.
func (s *Search) Reconsider(t Trace) { s.candidates[t.Ref] = s.classify(t) }

// Wanted returns the messages that may belong to the customer by what is known now. It asks for each once.
func (s *Search) Wanted() (wanted []Ref) {
	for s.accept() {
		continue
	}
	hashes := make(map[uint64]bool, len(s.known))
	for l := range s.known {
		hashes[s.hash(l)] = true
	}
	for _, x := range s.index {
		if !hashes[x.hash] {
			continue
		}
		if ref := (Ref{searched[x.stream], x.seq}); s.candidates[ref] == nil {
			s.candidates[ref], wanted = &candidate{taken: true}, append(wanted, ref) // until it is read; it may be gone
		}
	}
	return wanted
}

// accept takes the candidates that belong to the customer, and reports whether there were any.
func (s *Search) accept() (more bool) {
	unknown := func(l link) bool { return !s.knows(l) }
	for _, c := range s.candidates {
		derived := len(c.sources) > 0 && !slices.ContainsFunc(c.sources, unknown)
		if c.taken || !c.own && !derived && !s.knowsAny(c.allLinks()) {
			continue
		}
		c.taken, more, s.found = true, true, append(s.found, c)
		if s.hasOthersID(c) {
			c.Mail = nil
		}
		for _, key := range c.work {
			s.known[workLink(s.key.work(c.Seat, key))] = true
			if c.mixed || c.Place != streams.Jobs && slices.ContainsFunc(c.Mail, ResumesJob) { // a resume names one of its senders
				s.known[sharedLink(s.key.work(c.Seat, key))] = true
			}
		}
		if c.Call != "" && c.several { // after a crash, nothing else may show that the turn was shared
			s.known[c.byTurn] = true
		}
		if c.Conversation != "" {
			s.known[threadLink(c.Seat, c.Conversation)] = true
		}
		s.adopt(c)
	}
	for _, c := range s.found {
		for _, token := range s.mailOf(c) {
			more, s.known[mailLink(token)] = more || !s.known[mailLink(token)], true
		}
	}
	return more
}

func (s *Search) knowsAny(links []link) bool {
	return slices.ContainsFunc(links, s.knows)
}

func (s *Search) knows(l link) bool { return s.known[l] && !s.reused[l] }

// adopt makes the chains of the customer's own message hers, and its conversation's scope if nobody else has written
// there. A colleague's turn may be in the chains of two customers, so those are not followed further.
func (s *Search) adopt(c *candidate) {
	if !c.own || c.merged || s.relayed(c) {
		return
	}
	for _, chain := range c.Chains {
		s.known[chainLink(events.ChainToken(chain))] = true
	}
	if scope := scopeLink(conversationScope(c.Conversation)); c.named && c.Conversation != "" && !s.strangers[s.hash(scope)] {
		s.known[scope] = true
	}
}

// relayed reports whether a seat has brought a message's chain into the conversation. That chain began elsewhere, and may
// have reached the conversations of other customers too, as when a seat writes to each of them.
func (s *Search) relayed(c *candidate) bool {
	if s.kind != events.EraseConversation || s.IsSeat == nil {
		return false
	}
	switch {
	case c.Place == streams.Waiting || c.Place == streams.Parked:
		return len(c.Chains) > 1 // it carries one beside its own
	case c.Place == streams.Completions && len(c.Senders) == 0:
		return true // those of jobs name nobody; the turn's record and episode decide
	}
	return len(c.Senders) > 0 && !slices.ContainsFunc(c.Senders, func(sender string) bool { return !s.IsSeat(sender) })
}

// chainsOf returns the tokens of those of a message's chains that are the customer's.
func (s *Search) chainsOf(c *candidate) (tokens []string) {
	for _, chain := range c.Chains {
		if token := events.ChainToken(chain); s.known[chainLink(token)] {
			tokens = append(tokens, token)
		}
	}
	return tokens
}

// mailOf returns the tokens of a message's mail, unless some of that is another customer's and may yet run.
func (s *Search) mailOf(c *candidate) (tokens []string) {
	whole := c.own && s.kind == events.EraseConversation // a batch has one conversation
	if c.running && !whole && len(s.chainsOf(c)) < len(c.Chains) {
		return nil
	}
	if s.beganWithOther(c) {
		return s.keptMailOf(c)
	}

	for _, id := range c.Mail {
		tokens = append(tokens, events.MailToken(c.Seat, id))
	}

	return append(tokens, s.keptMailOf(c)...)
}

// Take returns the messages that were found since the last call, and the event that names them. They are in the order
// in which to remove them: what shows a message to be the customer's goes after that message, so that a search after a
// crash finds what is left.
func (s *Search) Take() (found []Trace, e events.ErasureFound) {
	rank := func(c *candidate) int {
		switch {
		case c.Stream == events.StreamBlobs:
			return 0
		case !c.own:
			return 1
		}
		return 2
	}
	slices.SortFunc(s.found, func(a, b *candidate) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Stream, b.Stream), cmp.Compare(a.Seq, b.Seq))
	})
	s.markSharedJobs()
	for _, c := range s.found {
		found, e.Seats = append(found, c.Trace), append(e.Seats, c.Seat)
		e.Chains, e.Mail = append(e.Chains, s.chainsOf(c)...), append(e.Mail, s.mailOf(c)...)
		for _, key := range c.work {
			e.Work = append(e.Work, s.key.work(c.Seat, key))
		}
		switch c.Place {
		case streams.Waiting:
			e.Waiting = append(e.Waiting, c.Seq)
		case streams.Parked:
			e.Parked = append(e.Parked, c.Seq)
		}
		s.Count(c.Place, c.Unit)
	}
	s.found = nil
	e.Seats, e.Chains, e.Mail, e.Work, e.Counts = distinct(e.Seats), distinct(e.Chains), distinct(e.Mail), distinct(e.Work), s.Counts()
	return found, e
}

// Count counts a unit of a place once. Each "" is a unit of its own.
func (s *Search) Count(place streams.Place, unit string) {
	if key := [2]string{place, unit}; place != "" && (unit == "" || !s.units[key]) {
		s.units[key] = true
		s.counts[place]++
	}
}

// Counts returns how much was taken, by place.
func (s *Search) Counts() map[string]int { return maps.Clone(s.counts) }

// Shared lists the rows, as SEAT/ROW, that name the customer or come from her turns, and from those of others too.
func (s *Search) Shared() (rows []string) {
	for _, c := range s.candidates {
		if !c.taken && c.Place == streams.Memory && (c.named || s.knowsAny(c.sources)) {
			rows = append(rows, c.Unit)
		}
	}
	return distinct(rows)
}

func distinct(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}
