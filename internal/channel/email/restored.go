package email

// A restore puts a position back, while the later messages are still on the server. Nobody knows which of them the lost
// fleet has answered, so they are parked for an operator to decide.

// lost reports whether a fleet that was lost may have answered a message.
func (p *position) lost(m listed, h Heading) bool {
	return p.LostUntil != 0 && arrival(m, h) < p.LostUntil
}

// recovered is called at the end of the folder. It forgets a restore once all messages from before it have been read, so
// that one which a person moves into the folder later is answered. It reports whether p has changed.
func (p *position) recovered() bool {
	if p.LostUntil == 0 || len(p.Deferred) > 0 {
		return false
	}
	p.LostUntil = 0
	return true
}
