package events

import (
	"errors"
	"fmt"
	"time"
)

// TotalCounted is the state of one total of a seat's rules. It is stored with the record of the call that changed it,
// and only by the tenure that has the seat's memory (F1).
type TotalCounted struct {
	Handle string    `json:"-"`
	Key    string    `json:"-"`
	Sum    int64     `json:"sum"`   // in millionths
	Until  time.Time `json:"until"` // when its period ends
	Kept
}

func (e TotalCounted) validate() error {
	errs := []error{ValidHandle(e.Handle)}
	if !isRowKey(e.Key) {
		errs = append(errs, fmt.Errorf("%q is not the key of a total", e.Key))
	}
	if e.Sum < 0 {
		errs = append(errs, errors.New("sum cannot be negative"))
	}
	return errors.Join(errs...)
}

// A TotalCharge is what a call adds to one total.
type TotalCharge struct {
	Key    string    `json:"key"`
	Amount int64     `json:"amount"` // in millionths
	Until  time.Time `json:"until"`  // when the period of the call ends
	// Limit is the sum that the call must not pass. It is nil if a person has allowed that.
	Limit *int64 `json:"limit,omitempty"`
}

const atTotal = "memories.{Handle}.total.{Key}"

// Total is the subject of a total's row.
func (s Subjects) Total(handle, key string) string { return s.at(atTotal, handle, key) }
