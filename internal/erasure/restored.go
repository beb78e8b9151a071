package erasure

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Restorer is the source of the events that a restore adds. No process has that name, so a node takes over the erasures
// that it requests.
const Restorer events.Incarnation = events.RestoreActor + ":00000000"

// KeyName is the name under which the nodes share the fleet's Key.
const KeyName = "erasure-key"

// HasTranscript reports whether a subject of CHATS is that of a web chat which the set names; see TranscriptToken.
func (s Set) HasTranscript(subject string) bool {
	tokens := strings.Split(subject, ".")
	return len(tokens) == 5 && tokens[3] == "log" && s.HasWork(s.key.work("", tokens[4]))
}
