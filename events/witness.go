package events

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
)

const atEnding = "fleet.ending.{Node}.{digest}"

// WitnessDigest returns the digest of a witness's secret, which the node publishes in its presence.
func WitnessDigest(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// NodeEnded proves that a process and all its programs have ended: only then does its witness reveal the secret whose
// digest is in the presence. Every lease of Owner may be claimed from here on.
//
// The event is in no lease's family. A renewal or claim that Owner had sent may still be stored after it, and
// changes nothing about it.
type NodeEnded struct {
	Node   string      `json:"-"`
	Owner  Incarnation `json:"owner"`
	Secret string      `json:"secret"`
	Kept
}

func (e NodeEnded) digest() string { return WitnessDigest(e.Secret) }

func (e NodeEnded) validate() error {
	var misplaced error
	if e.Owner.NodeID() != e.Node {
		misplaced = fmt.Errorf("%s does not belong to node %q", e.Owner, e.Node)
	}
	return errors.Join(e.Owner.Valid(), misplaced, present("secret", e.Secret))
}
