// Package mirrortest provides a repository's branches in memory. It starts no goroutine and works under testing/synctest.
//
// A commit's id is its history: "main+fix+hers" is the commit "hers" on top of "main+fix". A bundle is the name of one commit.
package mirrortest

import (
	"cmp"
	"context"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

// Base is the head of the default branch.
const Base = "main"

// The steps that Git.Around sees.
const (
	Read  = "read"
	Stage = "stage"
	Push  = "push"
)

// Contains reports whether head is commit, or descends from it.
func Contains(head, commit string) bool {
	return commit != "" && strings.HasPrefix(head+"+", commit+"+")
}

// Remote has the branches that all nodes of a test share. The zero value has only the default branch.
type Remote struct {
	mu    sync.Mutex
	heads map[string]string
}

// Head returns "" if there is no such branch.
func (r *Remote) Head(ref string) string {
	return r.move(ref, func(head string) string { return head })
}

// Commit adds a person's commit to a branch, and returns its id.
func (r *Remote) Commit(ref, name string) string {
	return r.move(ref, func(head string) string { return cmp.Or(head, Base) + "+" + name })
}

func (r *Remote) move(ref string, to func(head string) string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.heads == nil {
		r.heads = map[string]string{}
	}
	r.heads[ref] = to(r.heads[ref])

	return r.heads[ref]
}

// push is git's with a lease: it may be repeated, and it would also rewind a branch.
func (r *Remote) push(p events.JobPush) error {
	head := r.move(p.Ref, func(head string) string {
		if head == p.Old {
			return p.New
		}
		return head
	})
	if head != p.New {
		return gitmirror.ErrRejected
	}

	return nil
}

// Git is the gitmirror.Git of one node.
type Git struct {
	Remote *Remote
	// Around takes each step by calling do, or fails. It may call the do of a push after it has returned.
	Around func(step string, p events.JobPush, do func() error) error
}

// Read implements gitmirror.Git.
func (g Git) Read(_ context.Context, _ events.RepositorySpec, p events.JobPush) (gitmirror.Branch, error) {
	var head string
	err := g.Around(Read, p, func() error {
		head = g.Remote.Head(p.Ref)
		return nil
	})

	return gitmirror.Branch{Head: head, Base: Base, HasNew: Contains(head, p.New)}, err
}

// Stage implements gitmirror.Git.
func (g Git) Stage(_ context.Context, _ events.RepositorySpec, p events.JobPush, _ string, bundle []byte) (gitmirror.Staged, error) {
	p.New = p.Start + "+" + string(bundle)
	return staged{g, p}, g.Around(Stage, p, func() error { return nil })
}

type staged struct {
	git  Git
	push events.JobPush
}

func (s staged) Commit() string { return s.push.New }

// Warning is about a commit whose name has a "#".
func (s staged) Warning(_ context.Context, handle string) (string, error) {
	if !strings.Contains(strings.TrimPrefix(s.push.New, s.push.Start), "#") {
		return "", nil
	}

	return "Warning about " + handle + ".", nil
}

func (s staged) Push(context.Context) error {
	return s.git.Around(Push, s.push, func() error { return s.git.Remote.push(s.push) })
}

func (staged) Close() {}
