package runner

import (
	"time"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Limits of attempts.
const (
	// MaxAttempts is how many turns may start on one message before it is parked (D3).
	MaxAttempts = 25
	// MaxCuts is how often a cap may cut a mail's turn short. Mail that needs more than a whole budget would otherwise use
	// up every window.
	MaxCuts = 3
	// DefaultTimeout is how long a run may take when its role says nothing.
	DefaultTimeout = 10 * time.Minute
	// AbandonFor bounds how long an abandoned turn may take to be gone: its program gets two seconds, then SIGKILL.
	AbandonFor = 15 * time.Second
)

// Limits of sizes, in bytes.
const (
	// MaxLine is the longest line that either side of the exec protocol may write, without its newline.
	MaxLine = 1 << 20
	// MaxReply is what a completion keeps of a reply. With its envelope it must fit the broker's payload, 1 MiB unless
	// set otherwise.
	MaxReply = 768 << 10

	MaxToolName = 128
	MaxWhy      = 4 << 10 // of a program's or a tool's explanation that is kept
	MaxExcerpt  = 200     // of an offending text that is shown
)

// MaxDid is how many tools, and how many skills, a turn may say that it used.
const MaxDid = 50

// Clip keeps at most limit bytes of s, and marks a cut.
func Clip(s string, limit int) string { return shorten.Bytes(s, limit, shorten.Ellipsis) }
