// Package errcode defines the error of an operation that was refused: a code for programs, and a sentence that says
// what happened and what to do. A refused operation has changed nothing.
package errcode

import (
	"errors"
	"fmt"
	"slices"
)

// Error is one refusal.
type Error struct {
	Code    Code
	Message string
}

func (e *Error) Error() string { return e.Message }

// New makes a refusal.
func New(code Code, format string, args ...any) error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

// Of returns the refusal in err, nil if there is none. An error of another type is a refusal if it
// has a method Refusal that returns its code.
func Of(err error) *Error {
	var refused *Error
	var coded interface {
		error
		Refusal() Code
	}
	switch {
	case errors.As(err, &refused):
		return refused
	case errors.As(err, &coded):
		return &Error{coded.Refusal(), coded.Error()}
	}
	return nil
}

// Is says whether err is a refusal with one of these codes.
func Is(err error, codes ...Code) bool {
	refused := Of(err)
	return refused != nil && slices.Contains(codes, refused.Code)
}
