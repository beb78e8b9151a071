// Package company is the company document: who works there, on which seats,
// where a seat may be placed and what runs it.
//
// Guaranteed: a document is taken whole or not at all; all its problems are
// reported together; parsing, packing and unpacking are bounded for any
// input; the same document gives the same Company and the same digest on every
// node, and an agent id depends on nothing but the company's name and the
// handle (spec G1).
//
// Not guaranteed: that a seat can be placed (placement decides that against the
// nodes that live), or that a runner's program exists on a node.
//
// Concurrency: every function is pure. A Company does not change
// once Parse has returned it, so any number of goroutines may read it.
//
// # Adding a company key
//
//  1. Add the field here, and read it in a file named for its topic, as keepalive.go does. Refuse a bad value with an
//     error that says what to write instead. If the key belongs to a role, list it in readRole in parse.go. If only
//     agents may have it, list it in notForHumans too.
//  2. Declare its feature level in events/level/features.txt, with a line such as "key roles[].schedules". A released level
//     is frozen, so add the next level to package level if the newest one is released.
//  3. Describe it in package companyschema, and add it to a sample in that package's tests.
//  4. Test good and bad values. Run `make golden` to update testdata/problems.txt, company.schema.json and
//     docs/reference/company-file.md.
package company

import (
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Limits of a document. What is longer is refused with its size.
const (
	MaxDocument = 4 << 20 // bytes of YAML or JSON
	MaxName     = 128     // bytes of the company's name
	MaxTitle    = 256     // bytes of a role's title
	MaxLabels   = 32      // of one placement
	MaxArgs     = 256     // a runner's program and its arguments
	MaxArg      = 32 << 10
	MaxEnv      = 64     // variables, or secrets, of a role
	MaxPrompt   = 20_000 // characters of a model's or an agent's prompt
	MaxTimeout  = 24 * time.Hour
)

// DefaultTimeout bounds a turn of an exec runner that names no timeout.
const DefaultTimeout = 10 * time.Minute

// Problem is one thing that is wrong with a company document.
type Problem = strictyaml.Problem

// Problems is everything that is wrong with a company document.
type Problems = strictyaml.Problems
