package events

import (
	"cmp"
	"errors"
	"reflect"
	"slices"
)

// maxListed is how much open mail a cursor event lists one by one. More is always stored in groups.
const maxListed = 1000

// OpenGroup is open mail in one state, as it is stored. A message takes about two bytes here, and up to fifty
// in a list (docs/design/turns.md).
type OpenGroup struct {
	OpenMail          // the first message
	Gaps     []uint64 `json:"gaps,omitempty"` // from each message's position to that of the next
}

func (b *CursorBody) body() *CursorBody { return b }

// stored returns a cursor event in the form in which it is stored.
func stored(e CursorEvent) Event {
	copied := reflect.New(reflect.TypeOf(e))
	copied.Elem().Set(reflect.ValueOf(e))
	b := copied.Interface().(interface{ body() *CursorBody }).body()
	if b.Groups = nil; b.Grouped || len(b.Open) > maxListed {
		b.Open, b.Groups = nil, group(b.Open)
	}

	b.UnreadGaps = nil
	last := b.Read
	for _, seq := range b.Unread {
		b.UnreadGaps = append(b.UnreadGaps, seq-last)
		last = seq
	}

	return copied.Elem().Interface().(Event)
}

func group(open []OpenMail) (groups []OpenGroup) {
	index := map[OpenMail]int{} // by state
	var last []uint64           // of each group
	var before OpenMail         // the state of the message before, whose group is i
	i, known := 0, false
	for _, o := range open {
		state := o
		state.Seq = 0
		if !known || state != before { // most neighbours are in one state, which spares hashing it
			i, known = index[state]
			before = state
		}
		if known {
			groups[i].Gaps, last[i] = append(groups[i].Gaps, o.Seq-last[i]), o.Seq
			continue
		}
		index[state], groups, last = len(groups), append(groups, OpenGroup{OpenMail: o}), append(last, o.Seq)
	}

	return groups
}

// ungroup lists the open and the unread mail of a body that was just decoded. Its order is validated afterwards.
func (b *CursorBody) ungroup() error {
	if len(b.Groups) > 0 && len(b.Open) > 0 {
		return errors.New("it has both open and open_groups")
	}
	for _, g := range b.Groups {
		o := g.OpenMail
		b.Open = append(b.Open, o)
		for _, gap := range g.Gaps {
			if o.Seq += gap; o.Seq < gap {
				return errors.New("open_groups: a position is out of range")
			}
			b.Open = append(b.Open, o)
		}
	}
	if b.Grouped = len(b.Groups) > 0; b.Grouped {
		slices.SortFunc(b.Open, func(x, y OpenMail) int { return cmp.Compare(x.Seq, y.Seq) })
	}
	b.Groups = nil

	last := b.Read
	for _, gap := range b.UnreadGaps {
		last += gap
		b.Unread = append(b.Unread, last)
	}
	b.UnreadGaps = nil

	return nil
}
