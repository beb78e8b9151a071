// Package exitcode has the codes that the program ends with, and the error that carries
// one. An error without a code of its own means that the program failed.
package exitcode

import (
	"errors"
	"fmt"
)

// Codes of the program. Scripts and service managers read them, so they
// never change their meaning.
const (
	Fine      = 0
	Failed    = 1
	Usage     = 2
	Forced    = 3  // stopped by force, with nothing given back
	TimedOut  = 4  // the time ran out, or an answer was lost
	Wedged    = 75 // a duty stalled for longer than the lease (X1), or the store is damaged: restart me
	BadConfig = 78 // a restart changes nothing: correct the configuration
)

// Error is an error that says which code the program ends with.
type Error struct {
	Code int
	Err  error
}

func (e *Error) Error() string { return e.Err.Error() }

func (e *Error) Unwrap() error { return e.Err }

// Usagef is an error of how the program was called.
func Usagef(format string, args ...any) error {
	return &Error{Code: Usage, Err: fmt.Errorf(format, args...)}
}

// CodeOf is the code the program ends with after err.
func CodeOf(err error) int {
	var coded *Error
	switch {
	case err == nil:
		return Fine
	case errors.As(err, &coded):
		return coded.Code
	}
	return Failed
}
