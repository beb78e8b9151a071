// Package logsafe keeps out of the node log what agents, tools and providers write. Such a text may quote a customer, and no
// erasure reaches the log. So it is logged only at the level debug.
package logsafe

import (
	"errors"
	"log/slog"
)

// Withheld stands for an error of which nothing is known to be Tenure's own words.
const Withheld = "its text may quote a customer, so it is logged only at the level debug"

// A Summarizer is an error that can say what went wrong in Tenure's own words alone.
type Summarizer interface {
	error
	Summary() string
}

// Err returns what a line above the level debug may say of err: the summary of an error in its tree, or else otherwise. If
// that is not the whole text, Err logs the text at the level debug.
func Err(log *slog.Logger, err error, otherwise string) string {
	said := otherwise
	if s, ok := errors.AsType[Summarizer](err); ok {
		said = s.Summary()
	}
	if said != err.Error() {
		log.Debug("error_text", "err", err)
	}

	return said
}

// Own is Err for an error in which all that may quote a customer is under a Summarizer.
func Own(log *slog.Logger, err error) string { return Err(log, err, err.Error()) }

// Summarize returns an error that reads like err, and has that summary.
func Summarize(err error, summary string) error { return summarized{err, summary} }

type summarized struct {
	error
	summary string
}

func (e summarized) Summary() string { return e.summary }

func (e summarized) Unwrap() error { return e.error }
