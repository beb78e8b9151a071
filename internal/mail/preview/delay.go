package preview

import "time"

// A Delay keeps mail from its turn, and only the seat's holder knows of it. The zero value is none. Nodes send it to each
// other, so fields may be added, but never changed.
type Delay struct {
	For   string    `json:"for,omitempty"`
	Until time.Time `json:"until,omitzero"` // when it is expected to end; zero if nobody knows
	Why   string    `json:"why,omitempty"`  // for operators
}

// The kinds of delays, beside ForCap. The API shows them as they are, so package outcome has the same values.
const (
	ForCall     = "call"
	ForRetry    = "retry"
	ForProvider = "provider"
	ForService  = "service"
	ForFault    = "fault"
)
