package session

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
)

const (
	headName = "head"
	// A session is stored whole again after maxLayers, or once its later layers outweigh half of the first by slack bytes.
	maxLayers = 100
	slack     = 256 << 10
	// maxTurns bounds the head, which lists them.
	maxTurns = 10_000
)

// A head is the one record of a session that changes. It is written by compare-and-set: before a turn to claim the
// session, and after it only if that claim still stands.
type head struct {
	Life  string   `json:"life"` // new whenever the session starts afresh; folders of another life are stale
	Epoch uint64   `json:"epoch"`
	Node  string   `json:"node"`
	Claim string   `json:"claim"` // unique to an attempt; it also names what that attempt stores
	Mail  []string `json:"mail"`  // of that attempt

	Turns  []string `json:"turns,omitempty"` // all that have left something in it
	Now    version  `json:"now,omitzero"`
	Before version  `json:"before,omitzero"` // where the turn of Now starts from if it runs again
	Lost   string   `json:"lost,omitempty"`  // why the life before ended, until a turn that was told has completed
}

// A version is a session as one turn left it. The zero version is empty.
type version struct {
	Mail   []string     `json:"mail"` // of that turn
	Agent  string       `json:"agent"`
	ID     string       `json:"id"`              // the agent's name for it
	Since  int          `json:"since,omitempty"` // how many of the head's turns came before the agent began that session
	Totals events.Usage `json:"totals,omitzero"`
	Dir    string       `json:"dir"` // where the agent worked
	Node   string       `json:"node"`

	Layers []layerRef `json:"layers,omitempty"`
	Digest string     `json:"digest,omitempty"` // of their index
	Saved  string     `json:"saved,omitempty"`  // names the copy on Node, if the layers lack the state
	Stays  string     `json:"stays,omitempty"`  // why there are no layers
}

type layerRef struct {
	Name string `json:"name"`
	Size int    `json:"size"`
}

// claimed returns the head with which an attempt at some mail begins. If that mail made the newest version, its
// completion was lost, and that version is taken back.
func (h head) claimed(claim, node string, epoch uint64, mail []string) head {
	if slices.ContainsFunc(h.Now.Mail, func(id string) bool { return slices.Contains(mail, id) }) {
		h.Now, h.Before = h.Before, version{}
	}
	if h.Life == "" {
		h.Life = claim
	}
	h.Claim, h.Mail, h.Node, h.Epoch = claim, mail, node, epoch
	return h
}

// emptied returns the head of a new life under the same claim.
func (h head) emptied(why string) head {
	return head{Life: h.Claim, Epoch: h.Epoch, Node: h.Node, Claim: h.Claim, Mail: h.Mail, Lost: why}
}

// with returns the head after a turn.
func (h head) with(turn string, v version) head {
	if !slices.Contains(h.Turns, turn) {
		h.Turns = append(slices.Clip(h.Turns), turn)
	}
	h.Now, h.Before, h.Lost = v, h.Now, ""
	return h
}

// layers returns the names of the layers that the head needs.
func (h head) layers() (names []string) {
	for _, l := range slices.Concat(h.Now.Layers, h.Before.Layers) {
		names = append(names, l.Name)
	}
	return names
}

// garbage returns the layers that nothing needs once next has replaced h, with the one that the attempt which h names
// may have left. Names are never reused, so deleting them is safe however late it comes.
func (h head) garbage(next head) []string {
	names, needed := h.layers(), next.layers()
	if h.Claim != next.Claim && h.Claim != "" {
		names = append(names, h.Claim)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return slices.Contains(needed, name) })
}

// extensible reports whether another layer may go on top.
func (v version) extensible() bool {
	if len(v.Layers) == 0 || len(v.Layers) >= maxLayers {
		return false
	}
	later := 0
	for _, l := range v.Layers[1:] {
		later += l.Size
	}
	return later <= v.Layers[0].Size/2+slack
}
