package session

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	sessionsDir = "sessions" // below Site.Root
	sweepEvery  = 5 * time.Minute
	// cacheFor is how long a node keeps the folder of a stored session after its last turn.
	cacheFor = 24 * time.Hour
	// minAge keeps the session of a turn that is just becoming a job.
	minAge = time.Hour
)

// Manager has the sessions of one node.
type Manager struct {
	Blobs *blob.Store
	Node  string // its id
	Seats string // holds each seat's folder
	Log   *slog.Logger

	mu   sync.Mutex
	busy map[string]chan struct{} // by key; closed on release
}

// Begin returns the session of an attempt. Nothing is read or written before Open.
func (m *Manager) Begin(u Use) *Session {
	return &Session{m: m, use: u, group: groupOf(u.Seat, u.Scope, u.Name)}
}

func groupOf(seat, scope, name string) blob.Group {
	return blob.Group{Kind: blob.Sessions, Seat: seat, Scope: scope, ID: name}
}

// GroupsOf returns the sessions in which a turn may have left something. A turn that asks begins one, although its mail
// had no conversation.
func GroupsOf(turn events.EpisodeRecorded) (groups []blob.Group) {
	if len(turn.EventIDs) == 0 {
		return nil
	}
	for _, conversation := range slices.Compact([]string{turn.Conversation, ""}) {
		groups = append(groups, groupOf(turn.Handle, turn.Origin.Scope, Name(conversation, turn.EventIDs[0])))
	}
	return groups
}

// keyOf returns how the names of a group's folders begin.
func keyOf(g blob.Group) string {
	return blob.Digest(fmt.Appendf(nil, "%q %q %q", g.Seat, g.Scope, g.ID))[:32]
}

// tryLock takes the folders of a key. If they are taken, it returns a channel that is closed on their release.
func (m *Manager) tryLock(key string) (unlock func(), released <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if other, taken := m.busy[key]; taken {
		return nil, other
	}
	if m.busy == nil {
		m.busy = map[string]chan struct{}{}
	}
	m.busy[key] = make(chan struct{})
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		close(m.busy[key])
		delete(m.busy, key)
	}, nil
}

func (m *Manager) lock(ctx context.Context, key string) (unlock func(), _ error) {
	for {
		unlock, released := m.tryLock(key)
		if unlock != nil {
			return unlock, nil
		}
		select {
		case <-released:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// read returns a head and its version. An absent or damaged head is empty; only a damaged one has a version.
func (m *Manager) read(ctx context.Context, g blob.Group) (h head, at uint64, _ error) {
	data, at, err := m.Blobs.Read(ctx, g, headName)
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return head{}, 0, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	if json.Unmarshal(data, &h) != nil || h.Life == "" || strings.ContainsAny(h.Life, "/.") { // it names a folder
		return head{}, at, nil
	}
	return h, at, nil
}

// swap replaces a head, and deletes the layers that only the old one needed.
func (m *Manager) swap(ctx context.Context, g blob.Group, old, next head, at uint64) error {
	data, _ := json.Marshal(next) // strings and numbers always encode
	unlimited := *m.Blobs         // a full store must not stop turns
	unlimited.Limit = nil
	if err := unlimited.Swap(ctx, g, headName, data, at); errors.Is(err, events.ErrConflict) {
		return ErrSuperseded
	} else if err != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	_ = m.Blobs.Delete(ctx, g, old.garbage(next)...) // else they expire with the group
	return nil
}

// Drop erases a conversation's session in the broker and on this node. Other nodes remove their copies when they next
// sweep. A turn that has the session open stores nothing.
func (m *Manager) Drop(ctx context.Context, seat, scope, name string) error {
	g := groupOf(seat, scope, name)
	if err := m.Blobs.Remove(ctx, g); err != nil {
		return err
	}
	if unlock, _ := m.tryLock(keyOf(g)); unlock != nil {
		defer unlock()
		for _, folder := range m.folders(keyOf(g) + "-*") {
			subprocess.Remove(folder)
		}
	}
	return nil
}

// Expire removes the sessions that no turn has used for retention, and returns their number. open returns what a seat's
// unfinished work belongs to: ids of mail, and names of sessions. Those sessions stay.
func (m *Manager) Expire(ctx context.Context, retention time.Duration, open func(ctx context.Context, seat string) (map[string]bool, error)) (int, error) {
	asked := map[string]func() (map[string]bool, error){}
	return m.Blobs.Expire(ctx, blob.Sessions, max(retention, minAge), func(ctx context.Context, g blob.Group) (bool, error) {
		if asked[g.Seat] == nil {
			asked[g.Seat] = sync.OnceValues(func() (map[string]bool, error) { return open(ctx, g.Seat) })
		}
		work, err := asked[g.Seat]()
		if err != nil {
			return false, err
		}
		h, _, err := m.read(ctx, g)
		if err != nil || !slices.ContainsFunc(slices.Concat(h.Mail, h.Now.Mail, []string{g.ID}), func(id string) bool { return work[id] }) {
			return false, err
		}
		return true, m.Blobs.Touch(ctx, g) // or each pass would ask again
	})
}

// Run sweeps until ctx ends.
func (m *Manager) Run(ctx context.Context) error {
	for m.Sweep(ctx); retry.Sleep(ctx, sweepEvery); {
		m.Sweep(ctx)
	}
	return nil
}

// Sweep removes this node's folders of sessions that are gone, have moved, or are stored and idle.
func (m *Manager) Sweep(ctx context.Context) {
	for _, folder := range m.folders("*-*") {
		key, life, _ := strings.Cut(filepath.Base(folder), "-")
		unlock, _ := m.tryLock(key)
		if unlock == nil {
			continue
		}
		needed, err := m.needed(ctx, folder, life)
		if err == nil && !needed {
			subprocess.Remove(folder)
		}
		if unlock(); errors.Is(err, ErrUnreachable) {
			return
		}
	}
}

func (m *Manager) needed(ctx context.Context, folder, life string) (bool, error) {
	var g blob.Group
	data, err := os.ReadFile(filepath.Join(folder, groupFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if json.Unmarshal(data, &g) != nil { // its removal was cut short
		return false, nil
	}
	h, _, err := m.read(ctx, g)
	if err != nil || h.Life != life {
		return false, err
	}
	if _, err := os.Lstat(filepath.Join(folder, unsavedFile)); err == nil && h.Node == m.Node || h.Now.Saved != "" && h.Now.Node == m.Node {
		return true, nil
	}
	used, err := os.Stat(filepath.Join(folder, groupFile))
	return err == nil && h.Node == m.Node && time.Since(used.ModTime()) < cacheFor, err
}

// folders returns the sessions' folders whose names match, of all seats and users.
func (m *Manager) folders(pattern string) []string {
	return append(glob(m.Seats, "*/"+sessionsDir+"/"+pattern), glob(m.Seats, "*/user-*/"+sessionsDir+"/"+pattern)...)
}

func removeFolders(dir, pattern string) {
	for _, folder := range glob(dir, pattern) {
		subprocess.Remove(folder)
	}
}

// glob is filepath.Glob for a dir whose own name may have special characters.
func glob(dir, pattern string) []string {
	found, _ := fs.Glob(os.DirFS(dir), pattern) // fails for a wrong pattern only
	for i, name := range found {
		found[i] = filepath.Join(dir, name)
	}
	return found
}

// Name names the session of the work that some mail began: by its conversation, or else by its id.
func Name(conversation, mailID string) string {
	if conversation == "" {
		return "mail:" + mailID
	}
	return "conversation:" + conversation
}
