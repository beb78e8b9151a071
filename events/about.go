package events

import "strings"

// SeatIn returns the seat that a subject of FLEET names; "" if it names none.
func SeatIn(subject string) string {
	switch t := fleetTokens(subject); t[0] {
	case "lease":
		if t[1] == string(KindSeat) {
			return t[2]
		}
	case "saga":
		return t[2]
	case "host", "mailbox", "parked", "schedule":
		return t[1]
	}
	return ""
}

// NodeIn returns the node whose presence, pulse, end or removal a subject of FLEET is about; "" if it is about none.
func NodeIn(subject string) string {
	switch t := fleetTokens(subject); {
	case t[0] == "lease" && (t[1] == string(KindNode) || t[1] == string(KindPulse)):
		return t[2]
	case t[0] == "removal", t[0] == "ending":
		return t[1]
	}
	return ""
}

// fleetTokens are the first tokens behind PREFIX.fleet; "" where there are fewer.
func fleetTokens(subject string) (t [3]string) {
	if tokens := strings.SplitN(subject, ".", 6); len(tokens) > 2 {
		copy(t[:], tokens[2:])
	}
	return t
}
