package events

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strings"
)

// maxRoster bounds what an unpacked roster may take: far above 100,000 seats.
const maxRoster = 64 << 20

// payload renders an event's data.
func payload(e Event) ([]byte, error) {
	if c, ok := e.(CompanyApplied); ok {
		// A roster that says the same already is kept byte for byte: another
		// compressor would pack it otherwise, and a newer build's fields (L9)
		// would be lost.
		if packed, err := unpackRoster(c.Roster); err != nil || !reflect.DeepEqual(packed, c.Seats) {
			if c.Roster, err = packRoster(c.Seats); err != nil {
				return nil, err
			}
		}
		e = c
	}
	if c, ok := e.(CursorEvent); ok {
		e = stored(c)
	}
	return marshalKeep(e, e.kept())
}

// decode reads the payload of an event under subject.
func (r *entry) decode(s Subjects, subject string, data []byte) (Event, error) {
	if !isObject(data) {
		return nil, fmt.Errorf("the payload of a %s is one JSON object", r.name)
	}
	into := reflect.New(reflect.TypeOf(r.event))
	if err := r.place(s, subject, into.Elem()); err != nil {
		return nil, err
	}
	unknown, err := unmarshalKeep(data, into.Interface())
	if err != nil {
		return nil, err
	}
	into.Interface().(interface{ keep(Fields) }).keep(unknown)
	if c, ok := into.Interface().(interface{ ungroup() error }); ok {
		if err := c.ungroup(); err != nil {
			return nil, err
		}
	}
	e := into.Elem().Interface().(Event)
	if d, ok := e.(digested); ok && !strings.Contains(subject+".", "."+d.digest()+".") {
		return nil, fmt.Errorf("this %s does not belong under the subject of another", r.name)
	}
	if c, ok := e.(CompanyApplied); ok {
		c.Seats, err = unpackRoster(c.Roster)
		return c, err
	}
	return e, nil
}

func packRoster(seats []RosterSeat) ([]byte, error) {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if err := json.NewEncoder(z).Encode(seats); err != nil {
		return nil, err
	}
	if err := z.Close(); err != nil {
		return nil, err
	}
	return packed.Bytes(), nil
}

func unpackRoster(packed []byte) ([]RosterSeat, error) {
	z, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, fmt.Errorf("roster: %w", err)
	}
	raw, err := io.ReadAll(io.LimitReader(z, maxRoster+1))
	if err != nil {
		return nil, fmt.Errorf("roster: %w", err)
	}
	if len(raw) > maxRoster {
		return nil, fmt.Errorf("roster: over %d bytes unpacked", maxRoster)
	}
	var seats []RosterSeat
	if err := json.Unmarshal(raw, &seats); err != nil {
		return nil, fmt.Errorf("roster: %w", err)
	}
	for _, s := range seats {
		if err := ValidHandle(s.Handle); err != nil {
			return nil, fmt.Errorf("roster: %w", err)
		}
	}
	return seats, nil
}
