package budget

import (
	"bytes"
	"encoding/gob"
	"fmt"
)

// encodingVersion must rise with every change to the ledger's fields, or to what Apply makes of a record.
const encodingVersion = 5

// state lists all that a ledger has learned from records.
func (l *Ledger) state() []any {
	return []any{&l.today, &l.days, &l.attempts, &l.sessions, &l.chains, &l.parties, &l.reflections, &l.jobs, &l.unsettled}
}

// Encode returns the ledger's state, for Decode.
func (l *Ledger) Encode() ([]byte, error) {
	out := bytes.NewBufferString(l.header())
	enc := gob.NewEncoder(out)
	for _, field := range l.state() {
		if err := enc.Encode(field); err != nil {
			return nil, err
		}
	}
	return out.Bytes(), nil
}

// Decode fills a new ledger with the state of one that had the same zone. After an error, discard l.
func (l *Ledger) Decode(data []byte) error {
	data, ok := bytes.CutPrefix(data, []byte(l.header()))
	if !ok {
		return fmt.Errorf("not a ledger of version %d for the zone %s", encodingVersion, l.zone)
	}
	dec := gob.NewDecoder(bytes.NewReader(data))
	for _, field := range l.state() {
		if err := dec.Decode(field); err != nil {
			return err
		}
	}
	return nil
}

func (l *Ledger) header() string { return fmt.Sprintln(encodingVersion, l.zone) }
