package projections

import (
	"cmp"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// FLEET, WORK and DEAD are folded in any order. So an erasure masks the rows that are there, and leaves marks for the
// events that come after it.
const (
	keyMarks      = "f/erased/"     // the key of a mark
	keyErasures   = "f/erasure-id/" // id
	keyErasureSeq = "f/erasures/"   // newest first, by the request's position
	keySecondKeys = "w/also/"       // the id of the completion that stands for the turn/position
)

// foldErasure applies an event of an erasure.
func foldErasure(rows Rows, r events.Recorded) error {
	id := erasure.IDOf(r.Event)
	s, _, err := get[erasure.State](rows, keyErasures+id)
	if err != nil {
		return err
	}
	r.At = stamp(r)
	switch e := r.Event.(type) {
	case events.ErasureRequested:
		err = put(rows, keyErasureSeq+descending(r.Seq), ErasureAt{Position: r.Seq, ID: id})
	case events.ErasureFound:
		err = maskRows(rows, r, e)
	default:
	}
	return cmp.Or(err, put(rows, keyErasures+id, erasure.Evolve(s, r)))
}

// withMask calls fn with the mask of the marks in rows, unless no erasure was ever asked for.
func withMask(rows RowReader, fn func(erasure.Mask)) error {
	_, found, err := rows.Get(keyErasureHead)
	if !found {
		return err
	}
	fn(func(key string) erasure.Mark {
		mark, _, failed := get[erasure.Mark](rows, keyMarks+key)
		err = cmp.Or(err, failed)
		return mark
	})
	return err
}

// completeMasked is complete for a completion that an erasure may have named already.
func completeMasked(rows Rows, r events.Recorded, e events.TurnCompleted) error {
	var masked bool
	if err := withMask(rows, func(m erasure.Mask) { e, masked = m.Completion(e, r.Seq) }); err != nil {
		return err
	}
	if err := complete(rows, r, e); err != nil || !masked {
		return err
	}
	// The erasure may have been folded between the records of one turn. Only the last leads to the others.
	var err error
	failed := withMask(rows, func(m erasure.Mask) { err = maskTurns(rows, m, []string{doneID(e.Handle, e.EventID)}) })
	return cmp.Or(failed, err)
}

// parkUnlessErased is park for mail that an erasure may have named already.
func parkUnlessErased(rows Rows, r events.Recorded, e events.MailParked) error {
	var erased bool
	if err := withMask(rows, func(m erasure.Mask) { erased = m.Parked(r.Seq) }); err != nil || erased {
		return err
	}
	return park(rows, r, e)
}

func maskRows(rows Rows, r events.Recorded, e events.ErasureFound) error {
	marks := erasure.Marks{}
	marks.Add(r)
	for _, key := range slices.Sorted(maps.Keys(marks)) {
		old, _, err := get[erasure.Mark](rows, keyMarks+key)
		if err := cmp.Or(err, put(rows, keyMarks+key, old.Join(marks[key]))); err != nil {
			return err
		}
	}
	mask := marks.Mask() // earlier marks have been applied
	ids, err := namedCompletions(rows, e)
	return cmp.Or(err, maskTurns(rows, mask, ids), maskSkips(rows, mask, e.Seats), dropErasedParked(rows, mask, e.Parked))
}

// namedCompletions lists the ids of the completions of the mail and the chains that e names. A token is a prefix of the
// digest in a key.
func namedCompletions(rows Rows, e events.ErasureFound) (ids []string, err error) {
	for _, token := range e.Mail {
		err = cmp.Or(err, walk(rows, keyDone+token, "", func(kr KeyRow) (bool, error) {
			ids = append(ids, kr.Key[len(keyDone):])
			return true, nil
		}))
	}
	for _, token := range e.Chains {
		err = cmp.Or(err, appendIndexed(rows, keyChainTurns+token, &ids))
	}
	return ids, err
}

func appendIndexed(rows Rows, prefix string, ids *[]string) error {
	return walk(rows, prefix, "", func(kr KeyRow) (bool, error) {
		id, err := decode[string](rows, kr)
		*ids = append(*ids, id)
		return true, err
	})
}

// maskTurns applies the mask to these completions, and to the other records of their turns.
func maskTurns(rows Rows, mask erasure.Mask, ids []string) error {
	for seen := map[string]bool{}; len(ids) > 0; ids = ids[1:] {
		id := ids[0]
		if seen[id] {
			continue
		}
		seen[id] = true
		c, found, err := get[Completion](rows, keyDone+id)
		for _, sibling := range c.EventIDs {
			ids = append(ids, doneID(c.Handle, sibling))
		}
		if found {
			err = cmp.Or(appendIndexed(rows, keySecondKeys+id+"/", &ids), maskCompletion(rows, mask, c))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// secondKey returns the key by which an erasure finds a record that is of no mail of its turn; nil for the others.
func secondKey(c Completion) []string {
	if len(c.EventIDs) == 0 || slices.Contains(c.EventIDs, c.EventID) {
		return nil
	}
	return []string{keySecondKeys + doneID(c.Handle, slices.Max(c.EventIDs)) + "/" + ascending(c.Position)}
}

func maskCompletion(rows Rows, mask erasure.Mask, c Completion) error {
	e, masked := mask.Completion(events.TurnCompleted{Handle: c.Handle, EventID: c.EventID, EventIDs: c.EventIDs, Detail: c.Detail}, c.Position)
	if !masked {
		return nil
	}
	before := turnKeys(c)
	c.Reply, c.ReplyBytes, c.Why, c.Detail, c.Erased = e.Reply, len(e.Reply), e.Why, e.Detail, e.Erased
	c.DataDigest = ""
	for _, key := range before {
		if !slices.Contains(turnKeys(c), key) {
			if err := rows.Delete(key); err != nil {
				return err
			}
		}
	}
	return put(rows, keyDone+doneID(c.Handle, c.EventID), c)
}

func maskSkips(rows Rows, mask erasure.Mask, seats []string) error {
	for _, handle := range seats {
		skips, found, err := get[[]Skip](rows, keySkips+handle)
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		skips = slices.Clone(skips) // rows may remember them
		for i, s := range skips {
			r, _ := mask.Event(events.Recorded{Seq: s.Position, Event: events.TriggerSkipped{Handle: handle, EventID: s.EventID, Detail: s.Detail}})
			skips[i].Detail = r.Event.(events.TriggerSkipped).Detail
		}
		if err := put(rows, keySkips+handle, skips); err != nil {
			return err
		}
	}
	return nil
}

// dropErasedParked drops parked mail, and what was decided about it.
func dropErasedParked(rows Rows, mask erasure.Mask, positions []uint64) error {
	if len(positions) == 0 {
		return nil
	}
	for _, position := range positions {
		key := keyParkedSeq + ascending(position)
		id, found, err := get[string](rows, key)
		if found {
			err = cmp.Or(dropParked(rows, id), rows.Delete(key))
		}
		if err != nil {
			return err
		}
	}
	return walk(rows, keyDecided, "", func(kr KeyRow) (bool, error) {
		d, err := decode[Decided](rows, kr)
		if err == nil && mask.Parked(d.DeadSeq) {
			err = rows.Delete(kr.Key)
		}
		return true, err
	})
}

// Masking calls fn with the mask of the erasures that were read, unless there are none. fn must not keep the mask.
func (v View) Masking(fn func(erasure.Mask)) error { return withMask(v.rows, fn) }

// Erasure reads one erasure.
func (v View) Erasure(id string) (s erasure.State, found bool, err error) {
	return get[erasure.State](v.rows, keyErasures+id)
}

// ErasureAt is an erasure's place in the log.
type ErasureAt struct {
	Position uint64 `json:"position"` // of its request
	ID       string `json:"id"`
}

// Erasures lists erasures newest first, those requested before that position; 0 starts at the newest.
func (v View) Erasures(before uint64, limit int) (Page[ErasureAt], error) {
	return collect(v.rows, keyErasureSeq, "", afterPosition(before), limit, func(kr KeyRow) (ErasureAt, bool, error) {
		e, err := decode[ErasureAt](v.rows, kr)
		return e, true, err
	})
}
