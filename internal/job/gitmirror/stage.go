package gitmirror

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	stagePrefix  = "staged-"
	checkTimeout = 5 * time.Minute
	pushTimeout  = 10 * time.Minute
	maxObjectMiB = 256
)

var (
	bundleHeader = lazy.Regexp(`^# v2 git bundle\n(?:-.*\n)*([0-9a-f]{40}) HEAD$`)
	diskFailure  = lazy.Regexp(`(No space left on device|Out of diskspace|quota exceeded|Read-only file system|Input/output error)$`)
	overLimit    = lazy.Regexp(`fatal: attempting to allocate \d+ over limit`)
	busyForge    = lazy.Regexp(`(?i)internal (server )?error|\(failure\)|(cannot|failed to) lock|unpacker error|unable to migrate|created or updated due to timeout`)
	lasting      = lazy.Regexp(`exists; cannot create|exceeds maximum|fsck error`)
	rejectedRef  = lazy.Regexp(`(?m)^!\t\S+\t(\[(?:remote )?rejected\].*)`)
)

var errUnchecked = decline("the commits could not be checked within %v", checkTimeout)

func decline(format string, args ...any) error {
	return &job.DeclinedError{Why: fmt.Sprintf(format, args...)}
}

// splitBundle returns the commit and the pack of a bundle of HEAD. git does not check the objects of a bundle that it fetches.
func splitBundle(bundle []byte) (commit string, pack []byte, _ error) {
	header, pack, _ := bytes.Cut(bundle, []byte("\n\n"))
	match := bundleHeader.FindSubmatch(header)
	if match == nil {
		return "", nil, decline("the sandbox left a file that is not a git bundle of one branch")
	}

	return string(match[1]), pack, nil
}

// stage implements Staged.
type stage struct {
	git
	push events.JobPush
	base string // the head of the base branch
}

// Stage implements Git.
func (m *Mirrors) Stage(ctx context.Context, repo events.RepositorySpec, p events.JobPush, base string, bundle []byte) (Staged, error) {
	_, g, err := m.open(ctx, repo)
	if err != nil {
		return nil, err
	}
	if start, err := g.resolve(ctx, p.Start); start == "" {
		return nil, cmp.Or(err, ErrStartLost)
	}
	if g.staged, err = os.MkdirTemp(m.Dir, stagePrefix); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeoutCause(ctx, checkTimeout, errUnchecked)
	defer cancel()

	s := &stage{g, p, base}
	err = s.unpack(ctx, bundle)
	if err == nil {
		err = s.checkHistory(ctx)
	}
	if err == nil {
		err = s.checkProtected(ctx, repo.Protect)
	}
	if err == nil {
		err = s.checkSubmodules(ctx)
	}
	if err != nil {
		s.Close()
		return nil, err
	}

	return s, nil
}

// unpack adds the bundle's objects, if each is well formed and all that it refers to is there.
func (s *stage) unpack(ctx context.Context, bundle []byte) (err error) {
	g := s.git
	if s.push.New, g.stdin, err = splitBundle(bundle); err != nil {
		return err
	}
	if err := os.Mkdir(filepath.Join(s.staged, "pack"), 0o700); err != nil {
		return err
	}

	_, err = g.run(ctx, "index-pack", "--strict", "--fix-thin", "--stdin", "--threads=1")
	if exitCode(err) > 0 && overLimit.MatchString(err.Error()) {
		return decline("the commits have a file of %d MiB or more, which is too large. Leave it out, or have git ignore it", maxObjectMiB)
	}
	if exitCode(err) > 0 && !diskFailure.MatchString(err.Error()) {
		return decline("the commits are malformed or too large, or they build on a commit that the base branch has lost: %v", err)
	}

	return err
}

// checkHistory sees to it that the push only adds commits. A lease alone would also let it rewind the branch.
func (s *stage) checkHistory(ctx context.Context) error {
	if commit, err := s.resolve(ctx, s.push.New); commit != s.push.New {
		return cmp.Or(err, decline("the bundle lacks the commit that it names"))
	}
	if descends, err := s.descends(ctx, s.push.New, s.push.Start); !descends {
		return cmp.Or(err, decline("the work does not continue from commit %s. The command must add commits or merge, and not rebase or amend", s.push.Start))
	}

	return nil
}

func (s *stage) Commit() string { return s.push.New }

func (s *stage) Push(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pushTimeout)
	defer cancel()

	lease := "--force-with-lease=" + s.push.Ref + ":" + s.push.Old
	output, err := s.run(ctx, "push", "--porcelain", lease, s.remote, s.push.New+":"+s.push.Ref)
	if err == nil {
		return nil
	}

	var reason string
	if rejected := rejectedRef.FindStringSubmatch(output); rejected != nil {
		reason = s.quotable(rejected[1])
		err = fmt.Errorf("%s: %w", reason, err)
	}

	switch said := fmt.Sprint(output, err); {
	case workflowRefusal.MatchString(reason):
		return s.explainWorkflows(ctx, reason)
	case busyForge.MatchString(said) && !lasting.MatchString(said): // which says nothing against the commits
		return err
	case reason != "", strings.Contains(said, "HTTP 413"): // the latter of a proxy before the forge
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}

	return err
}

func (s *stage) Close() { _ = os.RemoveAll(s.staged) } // the node's next start removes what is left
