// Package gitmirror is the git of a seat's holder. It keeps a bare clone of each repository, checks the commits that a sandbox has
// made, and pushes them.
//
// It never opens an agent's tree. The commits come as a bundle, and their objects stay in a temporary folder beside the clone,
// so the clone has only what the forge has.
package gitmirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	fetchTimeout = 30 * time.Minute
	keepUnused   = 7 * 24 * time.Hour
	sweepEvery   = time.Hour
)

var damage = lazy.Regexp(`is corrupt|is empty|bad object|reference broken|bad config|not a git repository:|unexpected line in|with different hash`)

// damaged reports whether git has failed because of the clone. What the forge says is about its own copy.
func damaged(err error) bool {
	own, _, _ := strings.Cut(fmt.Sprint(err), "remote:")
	return damage.MatchString(own)
}

// Git reads and changes the branches of issues; *Mirrors does.
type Git interface {
	// Read returns the branch p.Ref as the forge has it now. If p.Ref is "", it returns only Base, and HasNew about that.
	Read(ctx context.Context, repo events.RepositorySpec, p events.JobPush) (Branch, error)
	// Stage checks a bundle after a Read, which has returned base. It fails with a *job.DeclinedError if the bundle must not be
	// pushed, or with ErrStartLost.
	Stage(ctx context.Context, repo events.RepositorySpec, p events.JobPush, base string, bundle []byte) (Staged, error)
}

// Staged is a commit that has passed the checks.
type Staged interface {
	Commit() string
	// Warning names the new commits whose messages would act on the forge, or that are not by the seat. It is "" without any.
	Warning(ctx context.Context, handle string) (string, error)
	// Push moves the branch to the commit if it is still at Old. Any error but ErrRejected leaves the outcome unknown.
	Push(context.Context) error
	Close()
}

// A Branch is what a Read has found.
type Branch struct {
	Head   string // "" if there is no such branch
	Base   string // the head of the base branch: the push's, or else the role's, or else the default branch
	HasNew bool   // Head, or Base without a Ref, is the push's New or descends from it
}

// Errors of Git.
var (
	ErrStartLost = errors.New("the repository no longer has the commit from which the command started")
	ErrRejected  = errors.New("the forge rejected the push")
	// ErrBehind comes with ErrRejected. Work that begins at the base branch as it is now would be accepted.
	ErrBehind = errors.New("the base branch's workflows changed while the command ran, and the bot may not push a branch with the old ones")
)

// Mirrors are the clones of one node. Its methods are safe for concurrent use.
type Mirrors struct {
	Dir   string // absolute, and hidden from sandboxes
	Token func(context.Context, events.RepositorySpec) (string, error)

	clones sync.Map // of *clone, by folder name
}

type clone struct {
	dir  string
	lock *semaphore.Weighted // held while its refs change, and guards tidy
	tidy bool                // no git can have been killed in it since it was last repaired
}

func (m *Mirrors) clone(name string) *clone {
	c, _ := m.clones.LoadOrStore(name, &clone{dir: filepath.Join(m.Dir, name), lock: semaphore.NewWeighted(1)})
	return c.(*clone)
}

// open returns the clone of a repository, and a git that works in it.
func (m *Mirrors) open(ctx context.Context, repo events.RepositorySpec) (*clone, git, error) {
	if !filepath.IsAbs(m.Dir) {
		return nil, git{}, errors.New("this node has no folder for seats, and so none for clones")
	}

	c := m.clone(events.RowKey(repo.URL))
	token, err := m.Token(ctx, repo)

	return c, git{dir: c.dir, remote: repo.URL + ".git", token: token}, err
}

// Read implements Git.
func (m *Mirrors) Read(ctx context.Context, repo events.RepositorySpec, p events.JobPush) (b Branch, _ error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()

	c, g, err := m.open(ctx, repo)
	if err == nil {
		err = c.lock.Acquire(ctx, 1)
	}
	if err != nil {
		return b, err
	}
	defer c.lock.Release(1)

	if b.Base, err = c.fetchBase(ctx, g, basesOf(repo, p), p.Ref); err != nil {
		if damaged(err) { // the next fetch clones anew
			err = errors.Join(err, os.RemoveAll(c.dir))
		}
		return b, err
	}

	tip := b.Base
	if p.Ref != "" {
		if b.Head, err = g.resolve(ctx, p.Ref); err != nil {
			return b, err
		}
		tip = b.Head
	}
	if tip == "" || p.New == "" {
		return b, nil
	}

	known, err := g.resolve(ctx, p.New)
	if known != "" {
		b.HasNew, err = g.descends(ctx, tip, p.New)
	}

	return b, err
}

// fetch updates what a refspec names, and all branches of the seat that has ref. The caller holds the lock.
func (c *clone) fetch(ctx context.Context, g git, refspec, ref string) error {
	if _, missing := os.Stat(c.dir); missing != nil || !c.tidy {
		if err := c.repair(ctx, g); err != nil {
			return err
		}
	}

	args := []string{"fetch", "--quiet", "--prune", "--no-tags", "--no-recurse-submodules", g.remote, refspec}
	if ref != "" { // a pattern, because a missing branch is no error
		args = append(args, fmt.Sprintf("+%s/*:%[1]s/*", path.Dir(ref)))
	}

	_, err := g.run(ctx, args...)
	c.tidy = err == nil

	return errors.Join(err, os.Chtimes(c.dir, time.Time{}, time.Now()))
}

// repair creates the clone, and removes the locks and partial downloads of a git that was killed.
func (c *clone) repair(ctx context.Context, g git) error {
	if err := os.MkdirAll(c.dir, 0o700); err != nil {
		return err
	}

	err := filepath.WalkDir(c.dir, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && (strings.HasSuffix(file, ".lock") || strings.HasPrefix(entry.Name(), "tmp_")) {
			return os.Remove(file)
		}
		return err
	})
	if err == nil {
		_, err = g.run(ctx, "init", "--quiet", "--bare", "--template=", "--object-format=sha1")
	}

	return err
}

// Run removes the clones that are no longer used, and the staged objects of a node that was killed, until ctx ends.
func (m *Mirrors) Run(ctx context.Context) error {
	for started := time.Now(); ; {
		entries, _ := os.ReadDir(m.Dir) // it does not exist before the first launch
		for _, entry := range entries {
			if strings.HasPrefix(entry.Name(), stagePrefix) {
				removeOlder(filepath.Join(m.Dir, entry.Name()), started)
			} else if c := m.clone(entry.Name()); c.lock.TryAcquire(1) {
				removeOlder(c.dir, time.Now().Add(-keepUnused))
				c.lock.Release(1)
			}
		}

		if !retry.Sleep(ctx, sweepEvery) {
			return nil
		}
	}
}

func removeOlder(dir string, than time.Time) {
	if info, err := os.Stat(dir); err == nil && info.ModTime().Before(than) {
		_ = os.RemoveAll(dir) // the next sweep tries again
	}
}
