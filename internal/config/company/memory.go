package company

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

var scopeModes = map[string]events.ScopeMode{
	"seat": events.ScopeSeat, "sender": events.ScopeSender, "conversation": events.ScopeConversation,
}

// readMemory reads how a role's memory is divided.
func readMemory(n strictyaml.Place) events.ScopeMode {
	fields, ok := n.FieldsOr(memoryFix, "scope")
	if !ok {
		return events.ScopeDefault
	}
	scope, has := fields.Get("scope")
	if !has {
		return events.ScopeDefault
	}
	text, ok := scope.Word("seat", "sender", "conversation")
	mode, known := scopeModes[text]
	if ok && !known {
		scope.Refuse(strictyaml.Quote(text)+" is not a memory scope", "write sender or conversation to keep those apart, or seat for one shared memory")
	}

	return mode
}
