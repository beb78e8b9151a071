package company

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// CallsAtOnce returns how many calls a seat of the role may have under way on the server. Unless the file says so, a
// program gets as many as one turn can make, and a server at a URL one for each turn, if that is more.
func (s ToolServer) CallsAtOnce(r Role) int {
	switch {
	case s.Calls > 0:
		return s.Calls
	case s.URL == "":
		return MaxCalls
	}
	return min(max(r.MaxTurns(), MaxCalls), MaxServerCalls)
}

func readServerCalls(n strictyaml.Place) int {
	calls, ok := n.Int()
	if ok && (calls < 1 || calls > MaxServerCalls) {
		n.Refuse(fmt.Sprintf("is outside 1 to %d", MaxServerCalls), "write 1 if the server can do one call at a time")
	}
	return calls
}
