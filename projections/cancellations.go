package projections

import "github.com/seat-tenure/tenure/events"

// keyCancellations is followed by a chain's token. The rows stay for good, since nothing bounds how long mail may wait.
const keyCancellations = "f/cancel/"

// Cancellation says who has cancelled a chain, and why.
type Cancellation struct {
	By     string `json:"by"`
	Reason string `json:"reason"`
}

func cancelChain(rows Rows, e events.ChainCancelled) error {
	return put(rows, keyCancellations+e.Chain, Cancellation{By: e.By, Reason: e.Reason})
}

// Cancellation reads the cancellation of the chain with that token.
func (v View) Cancellation(token string) (c Cancellation, cancelled bool, err error) {
	return get[Cancellation](v.rows, keyCancellations+token)
}

// ChainOfWork returns the chain that the parked mail belongs to, also if it has begun that chain.
func (p Parked) ChainOfWork() string {
	return events.Mail{Handle: p.Handle, ID: p.EventID, Baggage: events.Baggage{Chain: p.Chain}}.ChainAt(p.MailSeq)
}
