package model

import (
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// KeepsExchange reports whether a model's run that ended with err is kept for the history.
func KeepsExchange(err error) bool {
	r := modelRun{past: &pastMessages{}, said: make([]llm.ChatMessage, 1)}
	return r.exchange(runner.Reply{}, err) != nil
}

var AddFiles = addFiles

// WithReturns marks where a conversation came back from a person.
var WithReturns = withReturns

// PastMail and FromEpisode return parts of a history.
var (
	PastMail    = pastMail
	FromEpisode = fromEpisode
)

var ShrinkFile = shrinkFile

// What decides whether a provider is unavailable.
var (
	ErrTurnTimeout = errTimeout
	Unavailable    = new(modelRun).unavailable
)

var DecodePast = decodePast
