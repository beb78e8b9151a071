package memory

import (
	"cmp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// ScopeOf returns the scope of the work on a mail.
func (m *Memories) ScopeOf(mail events.Mail) string {
	mode, _ := m.mode(mail.Handle)
	return mode.Of(mail, func(handle string) bool { return m.IsRole != nil && m.IsRole(handle) })
}

func (d Deps) mode(handle string) (mode events.ScopeMode, known bool) {
	if d.ScopeMode == nil {
		return events.ScopeDefault, true
	}
	return d.ScopeMode(handle)
}

// turnScope returns the part of the memory that a turn uses.
func (d Deps) turnScope(r tool.Run) knowledge.Scope {
	mode, known := d.mode(r.Seat)
	switch {
	case !known: // the role was removed during the turn
		return knowledge.Scope{Name: r.Baggage.Scope}
	case mode == events.ScopeSeat, mode == events.ScopeDefault && r.Baggage.Scope == "":
		return knowledge.Scope{}
	case mode == events.ScopeDefault: // of the shared memory, a customer's turn reads only what came from her own turns
		scope := knowledge.Scope{Name: r.Baggage.Scope, Mode: events.ScopeSender}
		if r.Baggage.Hops == 0 && scope.Name == mode.Scope("", r.Conversation, "") { // her mail has no sender, and no colleague wrote it
			scope.Source = cmp.Or(r.From...)
		}

		return scope
	}
	// Work that began before the memory was divided has no scope, and gets one of its own.
	return knowledge.Scope{Name: cmp.Or(r.Baggage.Scope, mode.Scope("", "", cmp.Or(r.WorkKey, r.ID))), Mode: mode}
}

// caller returns the scope of a tool call, and the origin of what it writes.
func (m *Memories) caller(r tool.Run) (knowledge.Scope, events.Origin) {
	scope, o := m.turnScope(r), origin(r)
	if s := m.of(r.Seat); s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.reflecting(r) {
			scope, o.By, o.From, o.Trust = s.back.Scope, events.ByReflection, s.back.from, s.back.trust
		}
	}
	o.Scope = scope.Name
	return scope, o
}
