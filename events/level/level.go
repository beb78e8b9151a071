// Package level defines feature levels, which let two releases share a fleet.
//
// A node stops reading the event log at an event that it does not know, so newer nodes must not write one
// while an older node may still run. Every event type, mail type, tool and company key therefore declares the
// level that introduced it, in features.txt; streams do so in package streams. Nothing above the
// fleet's level is written. The fleet's level is the schema version of its newest company revision, and only rises.
//
// # Adding a level
//
// A released level is frozen. The first change that needs a new format adds the next constant, makes it Max, and
// checks each use of Max. Declare each new key in features.txt, also one below an existing key. Everything else,
// fixes included, must work at the previous level, beside nodes of the previous release. After a release, raise Floor to its
// level, and delete the checks of that level.
package level

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// The feature levels. A release adds at most one, and only if it has a new feature, since raising the level ends a fleet's
// way back.
const (
	Base  = 1 // builds up to b510d6b4, which report no level
	Two   = 2 // 630c4d3c
	Three = 3 // bbfdbda0
	Four  = 4 // 552f964a
	Five  = 5 // 1d0bff9f
	Six   = 6 // 6bd25686
	Seven = 7 // not released yet

	Max = Seven // the highest that this build supports
)

// Floor is the level of the previous release, FloorRelease. Only that release may run beside this build. A starting node
// raises a fleet below the floor, so a running node needs no check of a level up to Floor. Code that reads exports and
// backups still meets every level.
const (
	Floor        = Six
	FloorRelease = "0.6.0"
)

// Reported returns the level that a stored field stands for. Builds of the base level leave the field out.
func Reported(field int) int { return max(field, Base) }

// Header is the HTTP response header in which a node reports Max.
const Header = "Tenure-Level"

// Advice tells an operator how to raise the level.
const Advice = "upgrade every node, then run `tenure fleet upgrade`"

// Error refuses a feature above the fleet's level. Its text ends with its code, because agents see only the text.
type Error struct {
	What        string
	Needs, Have int
}

func (e *Error) Error() string {
	return fmt.Sprintf("feature level %d is needed for %s, and the fleet is at level %d: %s (%s)", e.Needs, e.What, e.Have, Advice, e.Refusal())
}

// Refusal returns the code of the refusal.
func (*Error) Refusal() errcode.Code { return errcode.NeedsUpgrade }

// Check returns an *Error if what needs a higher level than the fleet has.
func Check(what string, needs, have int) error {
	if needs > have {
		return &Error{what, needs, have}
	}
	return nil
}
