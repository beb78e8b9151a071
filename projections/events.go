package projections

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// The index of events has the position of each event of FLEET three times: by its type, by its
// seat and type, and by its node and type. What the event says is in the log.
//
// A row has the events of a list whose positions differ in the last byte alone, and says that byte
// of each in hex. So most events of a busy log add to a row that their batch writes anyway.

// indexEvent adds an event. Renewals and the leases of integrations' passes are left out: the log prunes them.
func indexEvent(rows Rows, r events.Recorded) error {
	if _, renewal := r.Event.(events.LeaseRenewed); renewal || events.OfPass(r.Subject) {
		return nil
	}
	name := events.Name(r.Event)
	lists := []string{eventsOf("", "", name)}
	if handle := events.SeatIn(r.Subject); handle != "" {
		lists = append(lists, eventsOf(handle, "", name))
	}
	for _, node := range nodesOf(r) {
		lists = append(lists, eventsOf("", node, name))
	}
	of, last := descending(r.Seq>>8), []byte{byte(r.Seq)}
	for _, list := range lists {
		key := list + of
		if rows.Committed()>>8 < r.Seq>>8 { // only this batch can have begun the row
			rows.Absent(key)
		}

		row, _, err := rows.Get(key)
		if err != nil {
			return err
		}
		if err := rows.Put(key, hex.AppendEncode(slices.Clip(row), last)); err != nil {
			return err
		}
	}
	return nil
}

// positionsIn reads a row of the index, ascending.
func positionsIn(list string, kr KeyRow) ([]uint64, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(kr.Key, list), 10, 64)
	last, bad := hex.DecodeString(string(kr.Row))
	if err := errors.Join(err, bad); err != nil {
		return nil, fmt.Errorf("row %s: %w", kr.Key, err)
	}
	positions := make([]uint64, len(last))
	for i, b := range last {
		positions[i] = (math.MaxUint64-n)<<8 | uint64(b)
	}
	return positions, nil
}

// nodesOf returns the node that wrote the event and the one whose presence it is about.
func nodesOf(r events.Recorded) []string {
	var nodes []string
	if r.Meta.Source != "" {
		nodes = append(nodes, r.Meta.Source.NodeID())
	}
	if about := events.NodeIn(r.Subject); about != "" && !slices.Contains(nodes, about) {
		nodes = append(nodes, about)
	}
	return nodes
}

// eventsOf is the prefix of one list: of a seat, of a node, or of the whole fleet.
func eventsOf(handle, node, name string) string {
	switch {
	case handle != "":
		return keyEvents + "seat/" + handle + "/" + name + "/"
	case node != "":
		return keyEvents + "node/" + node + "/" + name + "/"
	}
	return keyEvents + "all/" + name + "/"
}

// indexed are the names of all events that the index has.
var indexed = slices.DeleteFunc(events.Names(), func(name string) bool {
	return events.StreamOf(name) != events.StreamFleet && name != events.NameStreamMarked || strings.HasSuffix(name, "-renewed")
})

// EventFilter narrows a list of events; its zero value lists all.
type EventFilter struct {
	Handle string   // events about this seat
	Node   string   // events that this node wrote, and those about its presence
	Types  []string // nil for all
	After  uint64   // events behind this position
	UpTo   uint64   // events up to this position; 0 for all
}

// Events implements EventReader.
func (v View) Events(f EventFilter, before uint64, limit int) (Page[uint64], error) {
	if f.UpTo > 0 && (before == 0 || before > f.UpTo) {
		before = f.UpTo + 1
	}
	d := direction{scan: v.rows.Scan, sooner: func(a, b uint64) bool { return a > b }, stop: f.After}
	if before > 0 {
		d.beyond, d.from = before, descending((before-1)>>8+1)
	}
	return v.merge(f, d, limit)
}

// EventsBehind implements EventReader.
func (v View) EventsBehind(f EventFilter, after uint64, limit int) (Page[uint64], error) {
	d := direction{scan: v.rows.ScanBack, sooner: func(a, b uint64) bool { return a < b }, beyond: max(after, f.After)}
	if f.UpTo > 0 {
		d.stop = f.UpTo + 1
	}
	if row := (d.beyond + 1) >> 8; row > 0 {
		d.from = descending(row - 1)
	}
	return v.merge(f, d, limit)
}

// direction is in which order events are read, and from where.
type direction struct {
	scan   func(prefix, from string, limit int) ([]KeyRow, error)
	sooner func(a, b uint64) bool // which of two positions comes first
	beyond uint64                 // only positions that come after this one; 0 for all
	stop   uint64                 // only positions that come before this one; 0 for all
	from   string                 // the end of the key in front of the first row; "" for none
}

// merge reads the lists that the filter asks for as one.
func (v View) merge(f EventFilter, d direction, limit int) (Page[uint64], error) {
	names, looks := slices.Compact(slices.Sorted(slices.Values(f.Types))), maxLooks
	if f.Types == nil {
		names = indexed
	}
	var lists []*eventList
	for _, name := range names {
		l := &eventList{direction: d, prefix: eventsOf(f.Handle, f.Node, name), size: 1}
		if f.Handle != "" && f.Node != "" {
			l.too, l.looks = v.with(eventsOf("", f.Node, name)), &looks
		}
		if d.from != "" {
			l.from = l.prefix + d.from
		}
		lists = append(lists, l)
	}
	var page Page[uint64]
	for limit = min(max(limit, 0), MaxPage); ; {
		first, err := firstOf(lists)
		if err != nil || first == nil {
			return page, err
		}
		if len(page.Items) == limit {
			page.More = true
			return page, nil
		}
		page.Items = append(page.Items, first.ahead[0])
		first.ahead = first.ahead[1:]
	}
}

// maxLooks bounds how many rows of a seat's events are compared with those of a node.
const maxLooks = 10_000

// ErrFarApart says that a search for events of both a seat and a node was given up.
var ErrFarApart = fmt.Errorf("the first %d events of the seat hold too few of the node's", maxLooks)

// with returns a function that keeps only the positions of a row that another list also has.
func (v View) with(list string) func(positions []uint64) ([]uint64, error) {
	return func(positions []uint64) ([]uint64, error) {
		key := list + descending(positions[0]>>8)
		row, _, err := v.rows.Get(key)
		if err != nil {
			return nil, err
		}
		those, err := positionsIn(list, KeyRow{key, row})
		return slices.DeleteFunc(positions, func(p uint64) bool { return !slices.Contains(those, p) }), err
	}
}

// eventList is one list of the index, read as far as it is needed.
type eventList struct {
	direction // from moves on
	prefix    string
	ahead     []uint64 // what was read and not taken
	size      int      // how many rows to read next
	ended     bool

	too   func(positions []uint64) ([]uint64, error) // nil, or see with
	looks *int                                       // how many calls of it are left
}

// firstOf returns the list whose next event comes first; nil when all have ended.
func firstOf(lists []*eventList) (first *eventList, err error) {
	for _, l := range lists {
		if err := l.fill(); err != nil {
			return nil, err
		}
		if len(l.ahead) > 0 && (first == nil || l.sooner(l.ahead[0], first.ahead[0])) {
			first = l
		}
	}
	return first, nil
}

func (l *eventList) fill() error {
	for len(l.ahead) == 0 && !l.ended {
		page, err := l.scan(l.prefix, l.from, l.size)
		if err != nil {
			return err
		}
		for _, kr := range page {
			l.from = kr.Key
			positions, err := positionsIn(l.prefix, kr)
			if err != nil {
				return err
			}
			if len(positions) > 1 && l.sooner(positions[1], positions[0]) {
				slices.Reverse(positions)
			}
			if l.stop > 0 && !l.sooner(positions[0], l.stop) {
				l.ended = true
				return nil
			}
			if l.too != nil {
				if *l.looks--; *l.looks < 0 {
					return ErrFarApart
				}
				if positions, err = l.too(positions); err != nil {
					return err
				}
			}
			for _, p := range positions {
				if (l.beyond == 0 || l.sooner(l.beyond, p)) && (l.stop == 0 || l.sooner(p, l.stop)) {
					l.ahead = append(l.ahead, p)
				}
			}
		}
		l.ended = len(page) < l.size
		l.size = min(4*l.size, pageSize)
	}
	return nil
}
