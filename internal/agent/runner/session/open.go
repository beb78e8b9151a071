package session

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Open claims the session, and makes its folder what the conversation's last completed turn left. A session that can
// never be restored is dropped, and Notice says so.
func (s *Session) Open(ctx context.Context, site Site) (err error) {
	s.Close()
	if s.unlock, err = s.m.lock(ctx, keyOf(s.group)); err != nil {
		return err
	}
	s.site, s.recap = site, nil
	if err := s.claim(ctx); err != nil {
		return err
	}
	err = s.restore(ctx)
	if err != nil && !errors.Is(err, errDamaged) && !errors.Is(err, ErrUnreachable) {
		subprocess.Remove(filepath.Join(s.folder, stateDir)) // the agent may have left what the node cannot change
		if s.head.Now.Stays == "" {                          // else it is the only copy
			subprocess.Remove(filepath.Join(s.folder, workDir))
		}
		err = s.restore(ctx)
	}
	if errors.Is(err, errDamaged) {
		s.warn(logDropped, err.Error())
		if err = s.replace(ctx, s.head.emptied(err.Error())); err == nil {
			err = s.restore(ctx)
		}
	}
	if s.id == "" {
		s.since = len(s.head.Turns)
	} else if err == nil && s.use.Continues != nil {
		s.recap = s.use.Continues(s.head.Turns[min(max(s.since, 0), len(s.head.Turns)):])
	}
	s.ready = err == nil
	return err
}

// claim makes the head this attempt's, so that no earlier one can commit.
func (s *Session) claim(ctx context.Context) error {
	claim := strings.ToLower(rand.Text()[:16])
	for tries := 1; ; tries++ {
		old, at, err := s.m.read(ctx, s.group)
		if err != nil {
			return err
		}
		if old.Epoch > s.use.Epoch {
			return ErrSuperseded
		}
		s.head = s.unsaved(old).claimed(claim, s.m.Node, s.use.Epoch, s.use.Mail)
		why := ""
		switch {
		case at > 0 && old.Life == "":
			why = errDamaged.Error()
		case len(old.Turns) >= maxTurns:
			why = fmt.Sprintf("it has reached %d turns", maxTurns)
		case s.use.Forgot != nil && slices.ContainsFunc(s.head.Turns, s.use.Forgot):
			why = "one of its turns was forgotten"
		}
		if why != "" {
			s.warn(logDropped, why)
			s.head = s.head.emptied(why)
		}
		if err := s.m.swap(ctx, s.group, old, s.head, at); !errors.Is(err, ErrSuperseded) || tries == 3 { // a former holder may just have committed
			return err
		}
	}
}

// unsaved returns the head that this node could not write after the attempt that h names, or else h.
func (s *Session) unsaved(h head) head {
	var later head
	if data, err := os.ReadFile(filepath.Join(s.folderOf(h), unsavedFile)); err == nil && json.Unmarshal(data, &later) == nil && later.Claim == h.Claim {
		return later
	}
	return h
}

// replace writes the head, if this attempt's claim stands.
func (s *Session) replace(ctx context.Context, next head) error {
	old, at, err := s.m.read(ctx, s.group)
	if err == nil && old.Claim != s.head.Claim {
		err = ErrSuperseded
	}
	if err == nil {
		err = s.m.swap(ctx, s.group, old, next, at)
	}
	if err == nil {
		s.head = next
	}
	return err
}

func (s *Session) folderOf(h head) string {
	return filepath.Join(s.site.Root, sessionsDir, keyOf(s.group)+"-"+h.Life)
}

// openFolder makes the folder of the session's life, and removes those of others.
func (s *Session) openFolder() (err error) {
	if s.tree.root != nil {
		_ = s.tree.root.Close()
	}
	s.folder, s.tree = s.folderOf(s.head), tree{layout: s.site.Layout, user: s.site.User, hide: subprocess.Hide{s.site.Hide}}
	if keys := keysIn(s.site.Env); len(keys) > 0 {
		s.tree.hide = append(s.tree.hide, secret.Hide(keys...))
	}
	above := filepath.Dir(s.folder)
	if _, err := os.Lstat(s.folder); err != nil {
		removeFolders(above, keyOf(s.group)+"-*")
	}
	for _, dir := range []string{above, s.folder} { // the agent's user may pass through
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.Chmod(dir, 0o711)); err != nil {
			return err
		}
	}
	if s.tree.root, err = os.OpenRoot(s.folder); err != nil {
		return err
	}
	group, _ := json.Marshal(s.group) // strings always encode

	return errors.Join(s.tree.root.WriteFile(groupFile, group, 0o600), s.tree.mkdir(stateDir), s.tree.mkdir(workDir), s.tree.mkdir(homeDir))
}

// restore makes the folder hold the newest version.
func (s *Session) restore(ctx context.Context) error {
	if err := s.openFolder(); err != nil {
		return err
	}
	v := s.head.Now
	s.id, s.since, s.totals, s.base, s.notices = v.ID, v.Since, v.Totals, nil, nil
	var moved bool
	if v.Stays == "" {
		var err error
		if moved, err = s.restoreLayers(ctx, v); err != nil {
			return err
		}
	}
	switch err := s.restoreSaved(v); {
	case errors.Is(err, errDamaged) && v.Stays == "":
		return s.Restart(err.Error())
	case err != nil:
		return err
	case v.Agent != "" && v.Agent != s.site.Layout.Agent:
		return s.Restart("another agent began it")
	case s.head.Lost != "":
		s.notices = append(s.notices, noticeLost)
	case v.Stays != "":
		s.notices = append(s.notices, fmt.Sprintf(noticeStays, v.Stays))
	case v.Dir != "" && s.site.Dir == "" && (v.Dir != s.Dir() || moved):
		s.notices = append(s.notices, fmt.Sprintf(noticeMoved, s.Dir()))
	}
	return s.tree.resetState(s.site.Layout.links(s.site.Env))
}

// dirsOf returns the folders that a version's layers hold.
func dirsOf(v version) []string {
	if v.Saved != "" {
		return []string{workDir}
	}
	return []string{stateDir, workDir}
}

// restoreLayers reads the layers, unless the folder is what they describe. fetched reports whether it did.
func (s *Session) restoreLayers(ctx context.Context, v version) (fetched bool, _ error) {
	dirs := dirsOf(v)
	if x := s.tree.scan(s.use.Limit, dirs...); x != nil && x.digest() == v.Digest {
		s.base = x
		return false, nil
	}
	present := map[string]bool{}
	for _, l := range v.Layers {
		data, err := s.m.Blobs.Get(ctx, s.group, l.Name)
		if errors.Is(err, events.ErrNotFound) {
			return true, errDamaged
		}
		if err != nil {
			return true, fmt.Errorf("%w: %w", ErrUnreachable, err)
		}
		if err := s.tree.unpack(bytes.NewReader(data), present); err != nil {
			return true, err
		}
	}
	if err := s.tree.prune(present, dirs...); err != nil {
		return true, err
	}
	if x := s.tree.scan(s.use.Limit, dirs...); x != nil && x.digest() == v.Digest { // it differs if the secrets have changed
		s.base = x
	}
	return true, nil
}

// restoreSaved restores the state from this node's copy, if the version has it there.
func (s *Session) restoreSaved(v version) error {
	if v.Saved == "" {
		return nil
	}
	f, err := s.tree.root.Open(path.Join(savedDir, v.Saved))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: it was kept only on node %s", errDamaged, v.Node)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	present := map[string]bool{}
	if err := s.tree.unpack(f, present); err != nil {
		return err
	}
	return s.tree.prune(present, stateDir)
}
