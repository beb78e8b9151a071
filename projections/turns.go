package projections

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Indexes of turns. Like keyDoneBySeq, each ends in the position and holds the completion's id.
const (
	keySeatTurns         = "w/seat/"  // handle/position
	keyConversationTurns = "w/talk/"  // handle/digest/position
	keyChainTurns        = "w/chain/" // digest/position
)

// TurnFilter selects the turns of a chain, of a seat, or of one of a seat's conversations. Its zero value selects all.
type TurnFilter struct {
	Chain        string
	Handle       string
	Conversation string
}

func (f TurnFilter) prefix() string {
	switch {
	case f.Chain != "":
		return keyChainTurns + events.Digest(f.Chain) + "/"
	case f.Conversation != "":
		return keyConversationTurns + doneID(f.Handle, f.Conversation) + "/"
	case f.Handle != "":
		return keySeatTurns + f.Handle + "/"
	}
	return keyDoneBySeq
}

// standsForTurn picks one of a turn's completions, of which each message has its own.
func standsForTurn(c Completion) bool {
	return len(c.EventIDs) > 0 && c.EventID == slices.Max(c.EventIDs)
}

// turnKeys returns a completion's keys in the indexes of turns.
func turnKeys(c Completion) (keys []string) {
	if !standsForTurn(c) {
		return secondKey(c)
	}
	add := func(f TurnFilter) { keys = append(keys, f.prefix()+ascending(c.Position)) }
	add(TurnFilter{Handle: c.Handle})
	if c.Detail == nil {
		return keys
	}
	if c.Detail.Conversation != "" {
		add(TurnFilter{Handle: c.Handle, Conversation: c.Detail.Conversation})
	}
	for _, chain := range c.Detail.Chains {
		add(TurnFilter{Chain: chain})
	}
	return keys
}

// Turns lists one completion of each turn, newest first, before that position in WORK; 0 starts at the newest.
func (v View) Turns(f TurnFilter, before uint64, limit int) (page Page[Completion], err error) {
	limit = min(max(limit, 1), MaxPage)
	var from string
	if before > 0 {
		from = f.prefix() + ascending(before)
	}
	for {
		index, err := v.rows.ScanBack(f.prefix(), from, limit+1)
		if err != nil || len(index) == 0 {
			return page, err
		}
		for _, kr := range index {
			c, err := v.indexedCompletion(kr)
			if err != nil {
				return page, err
			}
			if from = kr.Key; !standsForTurn(c) {
				continue
			}
			if page.More = len(page.Items) == limit; page.More {
				return page, nil
			}
			page.Items = append(page.Items, c)
		}
	}
}

// TurnAfter returns the completion that Turns lists for the oldest turn after a position in WORK.
func (v View) TurnAfter(f TurnFilter, position uint64) (c Completion, found bool, err error) {
	for from := f.prefix() + ascending(position); ; {
		index, err := v.rows.Scan(f.prefix(), from, 1)
		if err != nil || len(index) == 0 {
			return Completion{}, false, err
		}
		c, err := v.indexedCompletion(index[0])
		if err != nil || standsForTurn(c) {
			return c, err == nil, err
		}
		from = index[0].Key
	}
}

// FirstTurnAt returns the position in WORK that separates the turns completed before t from the others. It bisects, so it
// takes the broker's stamps to rise with the positions.
func (v View) FirstTurnAt(t time.Time) (uint64, error) {
	head, _, err := get[streamHead](v.rows, keyWorkHead)
	if err != nil {
		return 0, err
	}

	low := uint64(1)
	for high := head.Position + 1; low < high; {
		middle := low + (high-low)/2
		switch c, found, err := v.TurnAfter(TurnFilter{}, middle-1); {
		case err != nil:
			return 0, err
		case found && c.At.Before(t):
			low = c.Position + 1
		default:
			high = middle
		}
	}

	return low, nil
}

func (v View) indexedCompletion(kr KeyRow) (c Completion, err error) {
	id, err := decode[string](v.rows, kr)
	if err != nil {
		return c, err
	}
	if c, _, err = get[Completion](v.rows, keyDone+id); err != nil {
		return c, err
	}
	c.Skipped, err = skipped(v.rows, c)
	return c, err
}
