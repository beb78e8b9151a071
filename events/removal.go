package events

import "errors"

const atRemoval = "fleet.removal.{Node}"

// Removal is the subject of the event that removes a node. Nothing prunes it. node may be "*".
func (s Subjects) Removal(node string) string { return s.at(atRemoval, node) }

// NodeRemoved says that no process may run under this node id any more. Nothing undoes it, and a second one changes nothing.
type NodeRemoved struct {
	Node   string `json:"-"`
	By     string `json:"by"`
	Reason string `json:"reason"`
	Kept
}

func (e NodeRemoved) validate() error {
	return errors.Join(present("by", e.By), present("reason", e.Reason))
}
