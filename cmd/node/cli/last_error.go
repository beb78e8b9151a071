package cli

import (
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// maxErrorCell is how long an error may be in a list, in bytes.
const maxErrorCell = 300

// errorCell shows an error in a list.
func errorCell(e client.LastError, now time.Time) string {
	switch e.State {
	case "NONE":
		return none
	case "", "UNKNOWN":
		return unknown
	}
	when := failedAt(e, now)
	if next := nextAttempt(e, now); next != "" {
		when += ", " + next
	}
	return when + ": " + display.Line(events.Shorten(whyOf(e), maxErrorCell))
}

// errorRows shows an error on the card of a seat or a mail.
func errorRows(e client.LastError, paused bool, now time.Time) [][]string {
	switch e.State {
	case "NONE":
		return [][]string{{"last error", none}}
	case "", "UNKNOWN":
		return [][]string{{"last error", unknown}}
	}
	next := nextAttempt(e, now)
	switch {
	case next != "":
	case paused:
		next = "none while the seat is paused"
	default:
		next = "when the seat can start a turn"
	}

	cause, trace := shorten.SplitTrace(wholeWhyOf(e))
	rows := [][]string{{"last error", failedAt(e, now) + ", " + failedAttempt(e) + ": " + display.Line(cause)}}
	for _, line := range trace {
		rows = append(rows, []string{"", display.Text(strings.ReplaceAll(line, "\t", "    "))})
	}

	return append(rows, []string{"next attempt", strings.TrimPrefix(next, "again ")})
}

// whyOf returns the reason of an error for a place that has only one line.
func whyOf(e client.LastError) string { return shorten.WithoutFrames(wholeWhyOf(e)) }

func wholeWhyOf(e client.LastError) string {
	if e.Why == nil {
		return "it gave no reason"
	}
	return *e.Why
}

func failedAttempt(e client.LastError) string {
	if e.Mail == nil {
		return "a job's post"
	}
	text := "an attempt"
	if e.Attempt != nil {
		text = fmt.Sprintf("attempt %d", *e.Attempt)
	}
	return text + " on mail " + given(e.Mail)
}

// nextAttempt says when the mail is tried again; "" while the seat starts no turn.
func nextAttempt(e client.LastError, now time.Time) string {
	switch {
	case e.State == "SETTLED":
		return "not tried again"
	case e.State == "RUNNING" && e.Attempt != nil:
		return fmt.Sprintf("now running, attempt %d", *e.Attempt+1)
	case e.State == "RUNNING":
		return "now running"
	case e.Next == nil:
		return ""
	case !e.Next.After(now): // a cap or a pause may still hold it
		return "due again"
	}

	return "again " + soon(*e.Next, now)
}

// failedAt says when it failed. A holder that was cut off could not write that down.
func failedAt(e client.LastError, now time.Time) string {
	if e.At == nil {
		return "at an unknown time"
	}
	return ago(e.At, now)
}
