package job

import (
	"bytes"
	"cmp"
	"encoding/json"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Why a retry starts afresh.
const (
	AfreshNone      = "no checkpoint had been saved"
	AfreshGone      = "its checkpoint is gone or damaged"
	AfreshOff       = "the role no longer has sandbox.checkpoint"
	AfreshMoved     = "its branch has moved since its checkpoint"
	AfreshRefused   = "its work could not be pushed, and the base branch has moved since"
	AfreshStartLost = "the base branch no longer has the commit from which its work started"
)

// A Checkpoint is the content of the one blob that has a job's saved work.
//
// Blobs have no fence, so it carries its own: a stored one is only replaced by one that is After it. Before a retry is launched, the
// checkpoint is handed over to it, as its number 0. From then on no earlier launch can replace it, whichever holder copies that.
type Checkpoint struct {
	Launch int `json:"launch"`
	Number int `json:"number"` // within the launch

	At     time.Time      `json:"at,omitzero"`      // when Work was made
	Push   events.JobPush `json:"push,omitzero"`    // the Ref, Old and Start of the launch that made it
	Afresh string         `json:"afresh,omitempty"` // why there is no Work
	Work   []byte         `json:"-"`                // only a sandbox opens it
}

// After reports whether c may replace old.
func (c Checkpoint) After(old Checkpoint) bool {
	return cmp.Or(cmp.Compare(c.Launch, old.Launch), cmp.Compare(c.Number, old.Number)) > 0
}

// Encode returns one line of JSON, and then the work.
func (c Checkpoint) Encode() []byte {
	header, _ := json.Marshal(c) // its time was read from JSON
	return append(append(header, '\n'), c.Work...)
}

// DecodeCheckpoint returns the zero value for anything that Encode has not made.
func DecodeCheckpoint(blob []byte) (c Checkpoint) {
	header, work, found := bytes.Cut(blob, []byte{'\n'})
	if !found || json.Unmarshal(header, &c) != nil {
		return Checkpoint{}
	}
	c.Work = work

	return c
}

// MayHaveCheckpoint reports whether a launch of j may have stored one. The record has only the spec of the newest.
func MayHaveCheckpoint(j Record) bool {
	return j.Spec != nil && j.Spec.Repository != nil && (j.Spec.Checkpoint > 0 || j.Sandbox.Launch > 1)
}

// HandOver returns what the next launch of j gets of the stored checkpoint. now is where that launch would start afresh.
func HandOver(j Record, stored Checkpoint, next events.SandboxSpec, now events.JobPush) Checkpoint {
	c := stored
	c.Launch = j.Sandbox.Launch + 1
	c.Number = 0

	// An older one was not handed over to the last launch, so it may have what a lost launch did after its loss.
	usable := len(stored.Work) > 0 && stored.Launch >= j.Sandbox.Launch
	var why string
	switch {
	case stored.Launch == c.Launch && !usable: // an earlier try at this launch has decided
		return c
	case !usable && j.Checkpoint.Saved.IsZero():
		why = AfreshNone
	case !usable:
		why = AfreshGone
	case next.Checkpoint == 0:
		why = AfreshOff
	case stored.Push.Ref != now.Ref || stored.Push.Old != now.Old:
		why = AfreshMoved
	case j.Push.New != "" && stored.Push.Start != now.Start: // the forge may refuse all work from that start, as behind
		why = AfreshRefused
	default:
		return c
	}

	return Checkpoint{Launch: c.Launch, Afresh: why}
}
