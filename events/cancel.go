package events

import "errors"

const atCancel = "fleet.cancel.{Chain}"

// Cancel is the subject of the event that cancels a chain. token may be "*".
func (s Subjects) Cancel(token string) string { return s.at(atCancel, token) }

// ChainCancelled says that all work of one chain ends here, on every seat. It is final, so a chain has at most one.
type ChainCancelled struct {
	Chain  string `json:"-"` // its ChainToken
	By     string `json:"by"`
	Reason string `json:"reason"`
	Kept
}

func (e ChainCancelled) validate() error {
	if !isRowKey(e.Chain) {
		return errors.New("the chain must be named by its token")
	}

	return errors.Join(present("by", e.By), present("reason", e.Reason))
}
