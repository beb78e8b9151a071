package channel

import (
	"errors"
	"time"
)

// failure is an error of a channel, with what the outbox must know about it.
type failure struct {
	error
	permanent, notSent bool
	unsearchable       bool
	retryAfter         time.Duration
}

func (f failure) Unwrap() error { return f.error }

func failureOf(err error) failure {
	f, _ := errors.AsType[failure](err)
	f.error = err
	return f
}

func mark(err error, set func(*failure)) error {
	if err == nil {
		return nil
	}
	f := failureOf(err)
	set(&f)
	return f
}

// Permanent marks an error that a retry would meet too: the post is given up. Marks combine, and nil stays nil.
func Permanent(err error) error { return mark(err, func(f *failure) { f.permanent = true }) }

// NotSent marks an error after which the receiver certainly lacks the message.
func NotSent(err error) error { return mark(err, func(f *failure) { f.notSent = true }) }

// Unsearchable marks an error of Find: the receiver answers, but does not show this one thread. A stranger may have
// flooded it. If that lasts, the post is sent again, at the risk of a copy.
func Unsearchable(err error) error { return mark(err, func(f *failure) { f.unsearchable = true }) }

// RetryAfter marks an error whose retry must wait at least d.
func RetryAfter(err error, d time.Duration) error {
	return mark(err, func(f *failure) { f.retryAfter = d })
}
