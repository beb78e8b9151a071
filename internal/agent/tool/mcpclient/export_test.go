package mcpclient

import "io"

// ReadEvents returns the data of a stream's message events, and the id from which it would be resumed.
func ReadEvents(r io.Reader) (events []string, lastID string) {
	var p streamPosition
	_ = p.read(r, func(data []byte) bool { events = append(events, string(data)); return false })
	return events, p.lastID
}
