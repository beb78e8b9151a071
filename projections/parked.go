package projections

import (
	"cmp"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Parked is mail that was set aside, as far as views keep it; all of it is in
// DEAD at its position.
type Parked struct {
	Handle       string         `json:"handle"`
	Key          string         `json:"key"` // events.MailParked.Key
	Mailbox      events.Mailbox `json:"mailbox"`
	EventID      string         `json:"event_id,omitempty"`
	Type         string         `json:"type,omitempty"`
	Conversation string         `json:"conversation,omitempty"`
	Chain        string         `json:"chain,omitempty"` // "" if the mail began one
	MailSeq      uint64         `json:"mail_seq"`
	Behind       uint64         `json:"behind,omitempty"` // see events.MailParked
	Attempts     int            `json:"attempts"`
	Reason       string         `json:"reason"`
	History      []events.Tried `json:"history,omitempty"`
	Clipped      bool           `json:"clipped,omitempty"` // DEAD has not all of it
	Bytes        int            `json:"bytes"`             // of what it says
	Position     uint64         `json:"position"`          // in DEAD
	At           time.Time      `json:"at"`
	// Decided is what an operator made of it; nil: not decided yet. It comes
	// from FLEET, the rest from DEAD.
	Decided *Decided `json:"-"`
}

// Arrival returns the position that the mail had in MAIL, or would have had at the earliest. Mail with the same one has
// arrived in the order of DEAD.
func (p Parked) Arrival() uint64 { return max(p.MailSeq, p.Behind+1) }

// Decided is what an operator made of parked mail.
type Decided struct {
	How      DecidedHow `json:"how"`
	By       string     `json:"by"`
	Reason   string     `json:"reason"`
	Position uint64     `json:"position"` // in FLEET
	At       time.Time  `json:"at"`
	DeadSeq  uint64     `json:"dead_seq"`
	MailSeq  uint64     `json:"mail_seq,omitempty"` // its new position in MAIL
}

// DecidedHow says what was decided about parked mail.
type DecidedHow string

// What can be decided. Replaying: it is being sent again; Returned: it was.
const (
	DecidedReplaying DecidedHow = "REPLAYING"
	DecidedReturned  DecidedHow = "REPLAYED"
	DecidedDropped   DecidedHow = "DROPPED"
)

// decideParked keeps the newest of what was decided about one mail.
func decideParked(rows Rows, r events.Recorded, e events.ParkedEvent) error {
	body := e.Parked()
	d := Decided{By: clip(body.By), Reason: clip(body.Reason), Position: r.Seq, At: stamp(r), DeadSeq: body.DeadSeq}
	switch e := e.(type) {
	case events.MailReplayed:
		d.How = DecidedReplaying
	case events.MailReturned:
		d.How, d.MailSeq = DecidedReturned, e.MailSeq
	case events.MailDropped:
		d.How = DecidedDropped
	default:
		return misplaced(r)
	}
	return put(rows, keyDecided+body.Handle+"/"+body.Key, d)
}

// parkedCount is how many mails of a seat are in DEAD.
type parkedCount struct {
	Mails int `json:"mails"`
}

func park(rows Rows, r events.Recorded, e events.MailParked) error {
	id := e.Handle + "/" + descending(r.Seq)
	bytes := e.Bytes
	if bytes == 0 { // a record of old
		bytes = len(e.Data)
	}
	var chain string
	if e.Header.Get(events.HeaderReplayOf) == "" {
		chain = clip(e.Header.Get(events.HeaderChain))
	}
	p := Parked{
		Handle: e.Handle, Key: e.Key(), Mailbox: e.Mailbox, EventID: e.EventID, MailSeq: e.MailSeq, Behind: e.Behind,
		Type: clip(e.Header.Get(events.HeaderType)), Conversation: clip(e.Header.Get(events.HeaderConversation)),
		Attempts: e.Attempts, Reason: clip(e.Reason), History: e.History, Clipped: e.Clipped, Bytes: bytes,
		Chain: chain, Position: r.Seq, At: stamp(r),
	}
	if err := cmp.Or(put(rows, keyParked+id, p), put(rows, parkedIDKey(p), id)); err != nil {
		return err
	}
	if err := put(rows, keyParkedSeq+ascending(r.Seq), id); err != nil {
		return err
	}
	return addParked(rows, e.Handle, 1)
}

func parkedIDKey(p Parked) string {
	return keyParkedID + doneID(p.Handle, p.EventID) + "/" + ascending(p.Position)
}

// addParked keeps the count, and no row for nothing: rows rebuilt from a log
// whose beginning was trimmed have none either.
func addParked(rows Rows, handle string, by int) error {
	n, _, err := get[parkedCount](rows, keyParkedSeat+handle)
	if err != nil {
		return err
	}
	if n.Mails += by; n.Mails <= 0 {
		return rows.Delete(keyParkedSeat + handle)
	}
	return put(rows, keyParkedSeat+handle, n)
}

// ParkedCount counts a seat's parked mail that is not decided yet. What was
// decided is looked up in DEAD's rows: it counts no longer once DEAD has dropped it.
func (v View) ParkedCount(handle string) (int, error) {
	n, found, err := get[parkedCount](v.rows, keyParkedSeat+handle)
	if err != nil || !found {
		return 0, err
	}
	prefix := keyDecided + handle + "/"
	err = walk(v.rows, prefix, "", func(kr KeyRow) (bool, error) {
		d, err := decode[Decided](v.rows, kr)
		if err != nil {
			return false, err
		}
		p, kept, err := get[Parked](v.rows, keyParked+handle+"/"+descending(d.DeadSeq))
		if kept && p.Key == kr.Key[len(prefix):] {
			n.Mails--
		}
		return true, err
	})
	return n.Mails, err
}

// Parked lists a seat's parked mail, newest first.
func (v View) Parked(handle string, decided bool, before uint64, limit int) (Page[Parked], error) {
	return collect(v.rows, keyParked+handle+"/", "", afterPosition(before), limit, func(kr KeyRow) (Parked, bool, error) {
		p, err := decode[Parked](v.rows, kr)
		if err != nil {
			return p, false, err
		}
		d, found, err := get[Decided](v.rows, keyDecided+handle+"/"+p.Key)
		if found {
			p.Decided = &d
		}
		return p, decided || !found, err
	})
}

// ParkedUnder lists a seat's parked mail with that id that is not decided yet, oldest first, limit at most.
func (v View) ParkedUnder(handle, eventID string, limit int) ([]Parked, error) {
	if _, some, err := get[parkedCount](v.rows, keyParkedSeat+handle); err != nil || !some { // this costs less than a scan
		return nil, err
	}
	page, err := collect(v.rows, keyParkedID+doneID(handle, eventID)+"/", "", "", limit, func(kr KeyRow) (Parked, bool, error) {
		id, err := decode[string](v.rows, kr)
		if err != nil {
			return Parked{}, false, err
		}
		p, _, err := get[Parked](v.rows, keyParked+id)
		if err != nil {
			return p, false, err
		}
		_, decided, err := get[Decided](v.rows, keyDecided+handle+"/"+p.Key)

		return p, !decided, err
	})

	return page.Items, err
}
