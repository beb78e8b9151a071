package steps

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Limits in bytes. JSON may write six bytes for one, and the broker takes messages of 1 MiB.
const (
	// MaxValue is how much is kept of one text, argument or result. Mail is kept whole.
	MaxValue   = 256 << 10
	maxMessage = 960 << 10
	maxPacked  = 128 << 10 // of steps that share a message; this always fits
	maxSmall   = 24 << 10  // of each value of a step that did not fit
	maxName    = 256
	stepFrame  = 200
)

func size(s events.TurnStep) int {
	return stepFrame + len(s.Text) + len(s.Error) + len(s.Input) + len(s.Output) + len(s.Message) + base64.StdEncoding.EncodedLen(len(s.Body))
}

// encode returns the messages that hold e, without secrets. hide may be nil.
func encode(e events.Event, hide func(string) string, write func(events.Event) (events.Write, error)) (ws []events.Write, err error) {
	record, hasSteps := e.(events.TurnRecorded)
	if !hasSteps || len(record.Steps) == 0 {
		if x, is := e.(events.ExchangeKept); is && hide != nil {
			x.Messages = json.RawMessage(hide(string(x.Messages)))
			e = x
		}
		w, err := write(e)
		if err != nil {
			return nil, err
		}
		return []events.Write{w}, nil
	}
	for i, s := range record.Steps { // first, since a cut could leave half of a secret
		record.Steps[i] = redact(s, hide)
		if s.Kind == events.StepMail || s.Kind == events.StepOpening {
			record.Steps[i] = cut(record.Steps[i], maxMessage)
		} else {
			record.Steps[i] = cut(record.Steps[i], MaxValue)
		}
	}
	for left := record.Steps; len(left) > 0; {
		one, n := record, 1
		for bytes := size(left[0]); n < len(left) && bytes+size(left[n]) <= maxPacked; n++ {
			bytes += size(left[n])
		}
		if one.Steps, left = left[:n], left[n:]; len(left) > 0 {
			one.Part = events.PartSteps
		}
		w, err := write(one)
		if err == nil && len(w.Data) > maxMessage { // it is alone
			one.Steps[0] = cut(one.Steps[0], maxSmall)
			w, err = write(one)
		}
		if err != nil {
			return ws, err
		}
		ws = append(ws, w)
	}
	return ws, nil
}

func redact(s events.TurnStep, hide func(string) string) events.TurnStep {
	if hide == nil {
		return s
	}
	for _, text := range [...]*string{&s.Text, &s.Error, &s.Tool, &s.CallID, &s.Version} {
		if hidden := hide(*text); hidden != *text {
			*text, s.Redacted = hidden, true
		}
	}
	for _, value := range [...]*json.RawMessage{&s.Input, &s.Output, &s.Message} {
		if hidden := hide(string(*value)); hidden != string(*value) {
			*value, s.Redacted = json.RawMessage(hidden), true
		}
	}
	if s.Redacted {
		s.Body = nil
	}
	return s
}

// cut shortens each value of a step to limit bytes, and makes JSON of those that are none.
func cut(s events.TurnStep, limit int) events.TurnStep {
	fit := func(text string, limit int) string {
		short := Shorten(text, limit)
		s.Cut = s.Cut || len(text) > limit
		return short
	}
	s.Text, s.Error = fit(s.Text, limit), fit(s.Error, limit)
	s.Tool, s.CallID, s.Model = fit(s.Tool, maxName), fit(s.CallID, maxName), fit(s.Model, maxName)
	for _, value := range [...]*json.RawMessage{&s.Input, &s.Output, &s.Message} {
		if len(bytes.TrimSpace(*value)) == 0 {
			*value = nil
		} else if len(*value) > limit || events.ValidData(*value) != nil {
			*value, _ = json.Marshal(fit(string(*value), limit)) // a string always encodes
			s.Digest = ""                                        // it is not what the agent read
		}
	}
	if len(s.Body) > 2*limit {
		s.Body, s.Cut = nil, true
	}
	return s
}

// Shorten returns text in at most limit bytes, which must be over 100, with a notice if it had more. It keeps the end
// too, where totals and errors tend to be.
func Shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	notice := fmt.Sprintf("\n[… cut: the whole has %d bytes …]\n", len(text))
	quarter := (limit - len(notice)) / 4
	return shorten.Middle(text, 3*quarter, notice, quarter)
}
