package conversation

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// spare is how many conversations beyond a page are read, because the views may not confirm what the index suggests.
const spare = 100

// Query chooses conversations. What is empty narrows nothing.
type Query struct {
	Seats   func(handle string) bool
	State   outcome.State
	Channel string
	Search  string // at most MaxWords words of its messages, of the customer's id or name, or of its key
	Among   Set    // unless it is nil, only these
	After   Cursor
	Limit   int

	CallFailed bool // only those with a failed call
}

// A Set has some conversations.
type Set map[digest]bool

// Add adds a conversation.
func (s Set) Add(id ID) { s[digestOf(id)] = true }

func (f *finder) allows(d digest) bool {
	return (f.Among == nil || f.Among[d]) && (!f.CallFailed || f.index.callFailed(d))
}

// A Cursor is a place in the list. Cursors sort as the list does, from the greatest down: first the conversations
// with open work, then the others, each by time.
type Cursor string

func openCursor(s Status) Cursor {
	return Cursor(fmt.Sprintf("o%020d%x", s.At.UnixNano(), digestOf(s.ID)))
}

func turnCursor(p place) Cursor { return Cursor(fmt.Sprintf("d%020d.%020d", p.at, p.position)) }

// below returns the turn below which the list goes on, and false if it goes on with the newest.
func (c Cursor) below() (p place, ok bool) {
	_, err := fmt.Sscanf(string(c), "d%d.%d", &p.at, &p.position)
	return p, err == nil
}

// Valid reports whether the list can go on from c.
func (c Cursor) Valid() bool { _, ok := c.below(); return ok || c == "" || c[0] == 'o' }

func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.at, other.at), cmp.Compare(p.position, other.position))
}

// Listed is a conversation with its place in the list.
type Listed struct {
	Status
	Cursor Cursor
}

// Found is a page of conversations. It may be short or empty although the list goes on.
type Found struct {
	Items []Listed
	Next  Cursor                // where the list goes on; "" at its end
	Open  map[outcome.State]int // how many conversations of the seats have open work
}

// finder is one call of Find.
type finder struct {
	Query
	index *Index
	view  View
	words search
	hits  map[digest]wordSet
	found Found
	open  map[digest]Status // by their open work alone
}

// Find lists conversations. open must have no seats that the query leaves out. A nil Index lists those that the views have,
// and searches their names and open mail only.
func (x *Index) Find(ctx context.Context, views Views, open Open, q Query) (found Found, err error) {
	if x == nil {
		return new(Index).find(ctx, views, open, q, (*finder).listCompleted)
	}
	err = x.read(ctx, func() (err error) {
		found, err = x.find(ctx, views, open, q, (*finder).listOthers)
		return err
	})
	return found, err
}

// find lists the conversations with open work, and then calls listRest.
func (x *Index) find(ctx context.Context, views Views, open Open, q Query, listRest func(*finder) error) (_ Found, err error) {
	f := &finder{Query: q, index: x, words: parseSearch(q.Search), found: Found{Open: map[outcome.State]int{}}, open: map[digest]Status{}}
	f.hits, err = x.search(f.words)
	if err != nil {
		return Found{}, err
	}
	err = views(ctx, func(v View) error {
		f.view = v
		err := f.listOpen(open)
		if err == nil && f.found.Next == "" && q.State != outcome.Queued && q.State != outcome.Waiting {
			err = listRest(f)
		}
		return err
	})
	return f.found, err
}

// indexed returns the words of the search that the index has of a conversation. h may be nil.
func (f *finder) indexed(d digest, h *head) wordSet {
	if h == nil || h.origin == (digest{}) {
		return f.hits[d]
	}
	return f.hits[d] | f.hits[h.origin]
}

// matches reports whether a conversation has all words.
func (f *finder) matches(s Status) bool {
	d := digestOf(s.ID)
	found := f.indexed(d, f.index.heads[d])
	if found == f.words.all() {
		return true
	}
	var texts []string
	for _, m := range s.unrecorded() {
		texts = append(texts, textOf(m))
	}
	return found|f.words.in([]byte(searched(s.ID, s.Party, texts...))) == f.words.all()
}

// offer adds a conversation if it matches. It reports false once the page is known to have a successor.
func (f *finder) offer(s Status, at Cursor) bool {
	if cmp.Or(f.State, s.State) != s.State || cmp.Or(f.Channel, s.Channel) != s.Channel || !f.allows(digestOf(s.ID)) || !f.matches(s) {
		return true
	}
	if len(f.found.Items) == f.Limit {
		f.found.Next = f.found.Items[f.Limit-1].Cursor
		return false
	}
	f.found.Items = append(f.found.Items, Listed{s, at})
	return true
}

func (f *finder) listOpen(open Open) error {
	var all []Listed
	for id, w := range open.work {
		s, err := w.status(f.view, id)
		if err != nil {
			return err
		}
		if f.open[digestOf(id)] = s; s.State == "" {
			continue
		}
		f.found.Open[s.State]++
		if at := openCursor(s); cmp.Or(f.State, s.State) == s.State && (f.After == "" || at < f.After) {
			all = append(all, Listed{s, at})
		}
	}
	slices.SortFunc(all, func(a, b Listed) int { return cmp.Compare(b.Cursor, a.Cursor) })
	for _, l := range all {
		s, err := f.index.complete(f.view, l.Status)
		if err != nil || !f.offer(s, l.Cursor) {
			return err
		}
	}
	return nil
}

// candidate is the newest turn of a conversation.
type candidate struct {
	place
	journal *journal
}

// candidates returns the newest conversations that the index suggests, at most n.
func (f *finder) candidates(n int) (newest []candidate) {
	below, paged := f.After.below()
	for d, h := range f.index.heads {
		j, p, state := f.index.newest(h)
		if j == nil || paged && p.compare(below) >= 0 || len(newest) == n && p.compare(newest[n-1].place) < 0 || !f.mayMatch(d, h, state) {
			continue
		}
		i, _ := slices.BinarySearchFunc(newest, p, func(c candidate, p place) int { return p.compare(c.place) })
		newest = slices.Insert(newest, i, candidate{p, j})
		newest = newest[:min(len(newest), n)]
	}
	return newest
}

func (f *finder) mayMatch(d digest, h *head, state outcome.State) bool {
	inState := f.State == "" || f.State == state || f.State == outcome.Done && state == outcome.Working // the colleague may have answered
	if !inState || !f.allows(d) || f.Channel != "" && f.Channel != Channels[h.channel] {
		return false
	}
	open := f.open[d]
	return open.State == "" && (f.indexed(d, h) == f.words.all() || len(open.Unanswered) > 0) && f.Seats(h.handle.Value())
}

func (f *finder) listOthers() error {
	all := f.candidates(f.Limit + spare)
	for _, c := range all {
		e, err := c.journal.get(c.place)
		if err != nil {
			return err
		}
		s, found, err := f.index.describe(f.view, e.ID)
		s.Unanswered = f.open[e.digest].Unanswered // parked before that turn
		if err != nil || found && !f.offer(s, turnCursor(c.place)) {
			return err
		}
	}
	if len(all) == f.Limit+spare {
		f.found.Next = turnCursor(all[len(all)-1].place)
	}
	return nil
}

// listCompleted is listOthers without an index.
func (f *finder) listCompleted() error {
	below, _ := f.After.below()
	page, err := f.view.Turns(projections.TurnFilter{}, below.position, f.Limit+spare)
	if err != nil {
		return err
	}
	for _, c := range page.Items {
		id, at := idOf(c), turnCursor(place{position: c.Position, at: c.At.UnixNano()})
		open := f.open[digestOf(id)]
		if f.Seats(id.Handle) && open.State == "" {
			s, found, err := f.index.describe(f.view, id)
			s.Unanswered = open.Unanswered
			if err != nil || found && s.LastTurn == c.Position && !f.offer(s, at) {
				return err
			}
		}
		if page.More {
			f.found.Next = at
		}
	}
	return nil
}
