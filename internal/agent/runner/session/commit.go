package session

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Commit makes what the agent has left the session's newest version. The agent must have ended. What cannot be stored
// stays on this node. The turn is done either way, so Commit only logs what went wrong.
func (s *Session) Commit(ctx context.Context) {
	if !s.ready {
		return
	}
	err := s.commit(ctx)
	switch {
	case errors.Is(err, ErrSuperseded): // or dropped meanwhile
		s.withdraw(ctx)
	case err != nil:
		s.warn(logNotStored, err.Error())
	}
}

// withdraw removes what an attempt that lost its claim has left. What it cannot remove expires.
func (s *Session) withdraw(ctx context.Context) {
	now, _, err := s.m.read(ctx, s.group)
	if err != nil {
		return
	}
	if !slices.Contains(now.layers(), s.head.Claim) { // the head may have been written, and only the answer lost
		_ = s.m.Blobs.Delete(ctx, s.group, s.head.Claim)
	}
	if now.Life != s.head.Life {
		subprocess.Remove(s.folder)
	}
}

func (s *Session) commit(ctx context.Context) error {
	v := version{Mail: s.use.Mail, Agent: s.site.Layout.Agent, ID: s.id, Since: s.since, Totals: s.totals, Dir: s.Dir(), Node: s.m.Node}
	if s.site.Layout.Local {
		v.Saved = s.head.Claim
	}
	if err := s.store(ctx, &v); errors.Is(err, ErrSuperseded) {
		return err
	} else if err != nil {
		s.warn(logNotStored, err.Error())
		v.Saved, v.Stays = s.head.Claim, "they could not be stored"
		if large, ok := errors.AsType[*sizeError](err); ok {
			v.Stays = large.Error() + "; delete large files, or name them in .gitignore"
		}
	}
	if v.Saved != "" {
		if err := s.save(v.Saved); err != nil {
			return err
		}
	}
	next := s.head.with(s.use.Turn, v)
	err := s.replace(ctx, next)
	if errors.Is(err, ErrUnreachable) { // this node's next turn writes it
		data, _ := json.Marshal(next) // strings and numbers always encode
		return errors.Join(err, s.tree.root.WriteFile(unsavedFile, data, 0o600))
	}
	if err == nil {
		s.pruneSaved()
	}
	return err
}

type sizeError struct{ size, limit int64 }

func (e *sizeError) Error() string {
	return fmt.Sprintf("the session and its files take %d bytes, and the limit is %d", e.size, e.limit)
}

// store writes the layer that makes v, and completes v if that succeeds.
func (s *Session) store(ctx context.Context, v *version) error {
	entries, err := s.tree.list(dirsOf(*v)...)
	if err != nil {
		return err
	}
	if size := sizeOf(entries); size > s.use.Limit {
		return &sizeError{size, s.use.Limit}
	}
	below, base := s.head.Now.Layers, s.base
	if base == nil || !s.head.Now.extensible() {
		below, base = nil, nil
	}
	var layer bytes.Buffer
	now, err := s.tree.pack(&layer, entries, base)
	if err != nil {
		return err
	}
	// A session that was dropped during the turn must not reach the broker again.
	if h, _, err := s.m.read(ctx, s.group); err != nil {
		return err
	} else if h.Claim != s.head.Claim {
		return ErrSuperseded
	}
	if err := s.m.Blobs.Put(ctx, s.group, s.head.Claim, layer.Bytes()); err != nil {
		return err
	}
	v.Layers, v.Digest = append(slices.Clip(below), layerRef{s.head.Claim, layer.Len()}), now.digest()
	return nil
}

// save copies the state on this node, so that a failed turn can be undone.
func (s *Session) save(name string) error {
	if err := s.tree.root.MkdirAll(savedDir, 0o700); err != nil {
		return err
	}
	f, err := s.tree.root.OpenFile(path.Join(savedDir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(s.tree.copyState(f), f.Sync(), f.Close())
}

// pruneSaved removes the copies that the head does not name. What resists goes with the folder.
func (s *Session) pruneSaved() {
	copies, _ := fs.ReadDir(s.tree.root.FS(), savedDir)
	for _, c := range copies {
		if c.Name() != s.head.Now.Saved && c.Name() != s.head.Before.Saved {
			_ = s.tree.root.Remove(path.Join(savedDir, c.Name()))
		}
	}
	_ = s.tree.root.Remove(unsavedFile)
}

// Discard removes a session that no turn will continue.
func (s *Session) Discard(ctx context.Context) {
	if !s.ready {
		return
	}
	if h, _, err := s.m.read(ctx, s.group); err == nil && h.Claim == s.head.Claim {
		_ = s.m.Blobs.Remove(ctx, s.group) // else it expires
	}
	subprocess.Remove(s.folder)
}

// Evict removes this node's copy of a stored session, and with it what the attempt has added.
func (s *Session) Evict() {
	if s.ready && s.head.Now.Saved == "" {
		subprocess.Remove(s.folder)
	}
}
