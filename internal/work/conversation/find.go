package conversation

import (
	"cmp"
	"container/list"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/work/outcome"
)

// maxReads bounds the turns that one call of Find reads, and so its time. Reading one alone costs as much as
// costOfOne in a row.
const (
	maxReads  = 20_000
	costOfOne = 10
)

// Query chooses conversations. What is empty narrows nothing.
type Query struct {
	Seats   func(handle string) bool
	State   outcome.State
	Channel string
	Search  string // words of the customer's id or name, or of the conversation's key
	After   Cursor
	Limit   int
}

// A Cursor is a place in the list. Cursors sort as the list does, from the greatest down: first the conversations
// with open work, by time, then the others, by position.
type Cursor string

func openCursor(s Status) Cursor {
	return Cursor(fmt.Sprintf("o%020d%x", s.At.UnixNano(), digestOf(s.ID)))
}

func turnCursor(position uint64) Cursor { return Cursor("d" + strconv.FormatUint(position, 10)) }

// position returns the position below which the list goes on.
func (c Cursor) position() (_ uint64, valid bool) {
	if c == "" || c[0] == 'o' {
		return math.MaxUint64, true
	}
	digits, valid := strings.CutPrefix(string(c), "d")
	position, err := strconv.ParseUint(digits, 10, 64)
	return position, valid && err == nil
}

// Valid reports whether the list can go on from c.
func (c Cursor) Valid() bool { _, valid := c.position(); return valid }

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
	view  View
	words search
	found Found
	open  map[digest]Status // by their open work alone
}

// Find lists conversations. open must have no seats that the query leaves out.
func (x *Index) Find(v View, open Open, q Query) (Found, error) {
	f := &finder{Query: q, view: v, words: parseSearch(q.Search), found: Found{Open: map[outcome.State]int{}}, open: map[digest]Status{}}
	err := f.listOpen(open)
	if err == nil && f.found.Next == "" && q.State != outcome.Queued && q.State != outcome.Waiting {
		err = f.listOthers(x)
	}
	return f.found, err
}

// offer adds a conversation if it matches. It reports false once the page is known to have a successor.
func (f *finder) offer(s Status, at Cursor) bool {
	if cmp.Or(f.State, s.State) != s.State || cmp.Or(f.Channel, s.Channel) != s.Channel || !f.words.matches(searched(s.ID, s.Party)) {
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
		s, err := complete(f.view, l.Status)
		if err != nil || !f.offer(s, l.Cursor) {
			return err
		}
	}
	return nil
}

func (f *finder) listOthers(x *Index) error {
	if err := x.catchUp(f.view); err != nil {
		return err
	}
	below, _ := f.After.position()
	words := signatureOf(f.words...)
	var last *list.Element // that was passed
	for reads := 0; reads < maxReads; {
		next := x.order.Front()
		if last != nil {
			next = last.Next()
		}
		if next == nil && x.whole {
			return nil
		}
		if next == nil {
			if err := x.extend(f.view); err != nil {
				return err
			}
			reads += readAtOnce
			continue
		}
		last = next
		e := next.Value.(*entry)
		if e.position >= below {
			continue
		}
		if below = e.position; !f.mayMatch(e, &words) {
			continue
		}
		if more, err := f.try(e); err != nil || !more {
			return err
		}
		reads += costOfOne
	}
	f.found.Next = turnCursor(below)
	return nil
}

func (f *finder) mayMatch(e *entry, words *signature) bool {
	state := f.State == "" || f.State == e.state || f.State == outcome.Done && e.state == outcome.Working // the colleague may have answered
	return state && e.words.has(words) && (f.Channel == "" || f.Channel == e.channel.Value()) && f.Seats(e.handle.Value()) && f.open[e.digest].State == ""
}

// try offers an entry's conversation as the view has it now.
func (f *finder) try(e *entry) (more bool, err error) {
	c, kept, err := turnOf(f.view, e)
	if err != nil || !kept {
		return true, err
	}
	s, err := after(f.view, c)
	s.Unanswered = f.open[e.digest].Unanswered // parked before that turn
	return err == nil && f.offer(s, turnCursor(e.position)), err
}
