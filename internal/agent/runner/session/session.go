// Package session keeps a coding agent's session, and the folder it works in, from one turn of a conversation to the
// next, on any node.
//
// Each attempt calls Manager.Begin, Session.Open before its agent starts, Session.Commit if it completed or suspended,
// and Session.Close. Open undoes whatever an attempt did without Commit.
//
// A stored session is a list of layers, each with what one turn changed. One blob for each file would cost a
// repository thousands of writes, and store a transcript again in each turn. Sessions share no blobs, or erasing one
// would need reference counts.
//
// The list is written before the completion, and keeps the previous version for a turn that runs again. The completion
// itself cannot commit a session, because the ledger expires, and some turns have no record there. The node's folder
// is only a cache. It is not the agent's usual home, where agents also keep databases and logs that all scopes would
// share. If an agent rejects a session, the attempt runs again with a new one, which replaces the old one only if it
// succeeds.
package session

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Errors of Open.
var (
	// ErrSuperseded means that a later holder of the seat has the session.
	ErrSuperseded = errors.New("a later holder of the seat has the conversation's session")
	// ErrUnreachable means that the broker did not answer. The session is intact, and a retry may succeed.
	ErrUnreachable = errors.New("the conversation's session cannot be read now")
)

// Use describes one attempt at a turn.
type Use struct {
	Seat, Scope string
	Name        string // see Name
	Epoch       uint64
	Turn        string   // its work key
	Mail        []string // its ids
	Limit       int64    // bytes that may be stored
	// Forgot, if not nil, reports whether the seat has forgotten a turn.
	Forgot func(turn string) bool
	// Continues, if not nil, is told by Open which turns the agent will find in its session. If Restart follows, the agent
	// is told what recap returns instead.
	Continues func(turns []string) (recap func() string)
}

// Site describes how the agent runs on this node.
type Site struct {
	Layout Layout
	Root   string // an existing folder of the seat that only the node can change
	Dir    string // where the agent works; "" for the conversation's own folder
	User   *subprocess.User
	Env    []string                 // the agent's environment
	Hide   func(text string) string // removes secrets from what is stored; may be nil
}

// Session is one attempt's hold on a conversation's session. It is not safe for concurrent use. The methods that a
// runner calls after Open do nothing on a nil Session.
type Session struct {
	m     *Manager
	use   Use
	group blob.Group
	site  Site

	unlock func()
	head   head
	folder string
	tree   tree
	base   index // of the version that was restored; nil if the next layer must be whole
	ready  bool

	id      string
	since   int // see version
	recap   func() string
	totals  events.Usage
	notices []string
}

type contextKey struct{}

// With returns a context that carries s to the runner.
func With(ctx context.Context, s *Session) context.Context {
	return context.WithValue(ctx, contextKey{}, s)
}

// From returns the turn's session, or nil if it has none.
func From(ctx context.Context) *Session {
	s, _ := ctx.Value(contextKey{}).(*Session)
	return s
}

// Dir returns where the agent works.
func (s *Session) Dir() string {
	if s.site.Dir != "" {
		return s.site.Dir
	}
	return filepath.Join(s.folder, workDir)
}

// State returns the agent's state folder.
func (s *Session) State() string { return filepath.Join(s.folder, stateDir) }

// Home returns a HOME for the conversation. It is not stored, and goes when the session does.
func (s *Session) Home() string { return filepath.Join(s.folder, homeDir) }

// Env returns the variables that make the agent use the state folder.
func (s *Session) Env() []string { return s.site.Layout.vars(s.State(), s.site.Env) }

// ID returns the agent's name for the session that it is to continue, or "" if it is to begin one.
func (s *Session) ID() string {
	if s == nil {
		return ""
	}
	return s.id
}

// Began records the agent's name for its session. It ignores "".
func (s *Session) Began(id string) {
	if s != nil && id != "" {
		s.id = id
	}
}

// Totals returns what the agent last reported as the usage of the whole session.
func (s *Session) Totals() events.Usage {
	if s == nil {
		return events.Usage{}
	}
	return s.totals
}

// SetTotals records what the next turn's Totals returns.
func (s *Session) SetTotals(u events.Usage) {
	if s != nil {
		s.totals = u
	}
}

// Notice returns what the agent must be told before its turn: "", or text that ends in a blank line.
func (s *Session) Notice() string {
	if s == nil || len(s.notices) == 0 {
		return ""
	}
	return strings.Join(s.notices, "\n") + "\n\n"
}

// Restart discards the state of an agent that cannot continue its session, and keeps the working folder. The agent must
// have ended. The stored session is replaced only by Commit.
func (s *Session) Restart(why string) error {
	if s == nil {
		return nil
	}
	s.warn(logDropped, logsafe.Err(s.m.Log, errors.New(why), "its agent cannot continue it"))
	s.id, s.since, s.totals = "", len(s.head.Turns), events.Usage{}
	s.notices = append(s.notices, noticeRestarted) // without why, which may quote anybody
	if s.recap != nil {
		s.notices = append(s.notices, s.recap())
	}
	if err := s.tree.prune(nil, stateDir); err != nil || s.ready { // then the rest is this turn's, and may be a renewed login
		return err
	}

	return s.tree.resetState(s.site.Layout.links(s.site.Env))
}

// Close ends the attempt's hold.
func (s *Session) Close() {
	if s.tree.root != nil {
		_ = s.tree.resetState(nil) // what is not stored may hold the environment; the next Open tries again
		_ = s.tree.root.Close()
	}
	if s.unlock != nil {
		s.unlock()
	}
	s.tree.root, s.unlock, s.ready = nil, nil, false
}

const (
	noticeRestarted = `Your earlier session in this conversation could not be continued, so you start afresh. "memory" has what is known of it, and your files are as you left them.`
	noticeLost      = `Your earlier session in this conversation could not be continued, so you start afresh, without the files of your own folder. "memory" has what is known of it.`
	noticeMoved     = "Your working folder is now %q. It has your files, but perhaps not those that .gitignore names."
	noticeStays     = "Your session and files are kept on this machine alone, and may be lost: %s."
)

// Names in the node log.
const (
	logDropped   = "session_dropped"
	logNotStored = "session_not_stored"
)

func (s *Session) warn(name, why string) {
	// A conversation's name may be a customer's, and the node log outlives an erasure.
	kind, of, _ := strings.Cut(s.use.Name, ":")
	log := s.m.Log.With("seat", s.use.Seat, "epoch", s.use.Epoch, "session", kind+":"+events.RowKey(of), "why", why)
	if name == logDropped {
		log.Warn(logDropped)
	} else {
		log.Warn(logNotStored, "do", "the session stays on this node; if it is too large, raise runner.session_size")
	}
}
