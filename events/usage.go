package events

import (
	"errors"
	"slices"
	"time"
)

// StreamUsage records what agents spend. It exists from feature level 2.
const StreamUsage Stream = "USAGE"

// UsageRetention is how long USAGE keeps a record.
const UsageRetention = 100 * 24 * time.Hour

const (
	atCharge = "usage.{Handle}.charge"
	atChain  = "usage.{Handle}.chain"
)

// Usage is what an attempt has spent, or a sum of that.
type Usage struct {
	Input      int64 `json:"input_tokens,omitempty"` // includes Cached
	Cached     int64 `json:"cached_tokens,omitempty"`
	Output     int64 `json:"output_tokens,omitempty"`
	MicroUSD   int64 `json:"micro_usd,omitempty"`
	Unpriced   int64 `json:"unpriced_tokens,omitempty"` // tokens whose cost is not in MicroUSD
	Turns      int64 `json:"turns,omitempty"`
	Unreported int64 `json:"unreported,omitempty"` // attempts without final figures
}

// Tokens returns all input plus output.
func (u Usage) Tokens() int64 { return u.Input + u.Output }

// UsageCharged has the running totals of one attempt. Its highest Number counts, so copies and late records add
// nothing. It rests on no tenure: what a former holder spent is spent too.
type UsageCharged struct {
	Handle  string `json:"-"`
	Attempt string `json:"attempt"`
	Number  int    `json:"number"`
	WorkKey string `json:"work_key,omitempty"`
	Party   string `json:"party,omitempty"` // see Baggage
	Total   Usage  `json:"total"`
	// Session names the agent's own session, and SessionTotal is what the agent reported for it. That includes
	// earlier attempts if the session was resumed.
	Session      string `json:"session,omitempty"`
	SessionTotal Usage  `json:"session_total,omitzero"`
	Kept
}

func (e UsageCharged) validate() error {
	if u := e.Total; e.Number < 1 || min(u.Input, u.Cached, u.Output, u.MicroUSD, u.Unpriced, u.Turns, u.Unreported) < 0 {
		return errors.New("number must be positive, and no total negative")
	}
	return present("attempt", e.Attempt)
}

// ChargesGrouped stands for several charges of one seat, in their order. One message costs the broker and every reader much less
// than a batch. It exists from feature level 4; ChargesOf reads both forms.
type ChargesGrouped struct {
	Handle  string         `json:"-"`
	Charges []UsageCharged `json:"charges"` // without their Handle, and without fields that this build does not know
	Kept
}

func (e ChargesGrouped) validate() error {
	if len(e.Charges) == 0 {
		return errors.New("charges is empty")
	}
	for _, c := range e.Charges {
		if err := c.validate(); err != nil {
			return err
		}
	}
	return nil
}

// ChargesOf returns the charges that an event records, in their order.
func ChargesOf(e Event) []UsageCharged {
	switch e := e.(type) {
	case UsageCharged:
		return []UsageCharged{e}
	case ChargesGrouped:
		charges := slices.Clone(e.Charges)
		for i := range charges {
			charges[i].Handle = e.Handle
		}
		return charges
	default:
		return nil
	}
}

// ChainExtended asks to send one more mail deep in a chain. The first Limit mails of a chain, in the order of the
// stream, may be sent.
type ChainExtended struct {
	Handle string `json:"-"`
	Chain  string `json:"chain"`
	Mail   string `json:"mail"` // its id
	To     string `json:"to"`
	Limit  int    `json:"limit"`
	Kept
}

func (e ChainExtended) validate() error {
	return errors.Join(present("chain", e.Chain), present("mail", e.Mail))
}
