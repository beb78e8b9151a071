// Package sandboxtest provides an in-memory sandbox provider. It starts no goroutine and works under testing/synctest.
package sandboxtest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// ErrSilent is what every call of a silenced Fake returns.
var ErrSilent = errors.New("the provider does not answer")

// Launch is one execution of a command.
type Launch struct {
	sandbox.Ref
	sandbox.Input
}

// Fake is a sandbox.Provider that all nodes of a test share. The zero value runs each launch until Exit.
type Fake struct {
	// Run decides how long a launch takes and what it returns. It must not call the Fake.
	Run func(Launch) (time.Duration, sandbox.Status)

	mu       sync.Mutex
	boxes    map[string]*box
	launches []Launch
	polls    int
	silent   bool
}

type box struct {
	files    map[sandbox.File][]byte
	ref      sandbox.Ref
	deadline time.Time
	exits    time.Time // zero until it is known
	status   sandbox.Status
}

// Start implements sandbox.Provider.
func (f *Fake) Start(_ context.Context, ref sandbox.Ref, in sandbox.Input) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.silent {
		return ErrSilent
	}
	if old := f.live(ref.ID); old != nil && old.ref.Launch >= ref.Launch {
		return nil
	}
	b := &box{ref: ref, deadline: time.Now().Add(ref.Spec.LostAfter.Duration())}
	if f.Run != nil {
		takes, status := f.Run(Launch{ref, in})
		b.exits, b.status = time.Now().Add(takes), status
	}
	if f.boxes == nil {
		f.boxes = map[string]*box{}
	}
	f.boxes[ref.ID] = b
	f.launches = append(f.launches, Launch{ref, in})
	return nil
}

// Poll implements sandbox.Provider.
func (f *Fake) Poll(_ context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.polls++
	if f.silent {
		return sandbox.Status{}, ErrSilent
	}
	b := f.live(ref.ID)
	if b == nil || b.ref.Launch != ref.Launch {
		return sandbox.Status{State: sandbox.Missing}, nil
	}
	if until := time.Now().Add(ttl); until.After(b.deadline) {
		b.deadline = until
	}
	if b.exits.IsZero() || time.Now().Before(b.exits) {
		return sandbox.Status{State: sandbox.Running, Usage: b.status.Usage}, nil
	}
	b.status.State = sandbox.Exited
	return b.status, nil
}

// Stop implements sandbox.Provider.
func (f *Fake) Stop(_ context.Context, ref sandbox.Ref) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.silent {
		return ErrSilent
	}
	delete(f.boxes, ref.ID)
	return nil
}

// Running implements sandbox.Machine, for a Fake that belongs to one node.
func (f *Fake) Running(context.Context) (refs []sandbox.Ref, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.silent {
		return nil, ErrSilent
	}

	for id, b := range f.boxes {
		if f.live(id) != nil && (b.exits.IsZero() || time.Now().Before(b.exits)) {
			refs = append(refs, b.ref)
		}
	}

	return refs, nil
}

// Read implements sandbox.Machine. A launch's output stands in for its bundle, and must fit into one chunk. Like a
// directory, it stays until Stop.
func (f *Fake) Read(_ context.Context, ref sandbox.Ref, file sandbox.File, offset int64) (sandbox.Chunk, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.silent {
		return sandbox.Chunk{}, ErrSilent
	}

	b := f.boxes[ref.ID]
	if b == nil || b.ref.Launch != ref.Launch {
		return sandbox.Chunk{Lost: true}, nil
	}

	if file == sandbox.BundleFile {
		return sandbox.Chunk{Data: []byte(b.status.Stdout)}, nil
	}

	data, found := b.files[file]
	data = data[min(int(offset), len(data)):]

	return sandbox.Chunk{Data: data[:min(len(data), chunkSize)], Lost: !found}, nil
}

// chunkSize is that of a sandbox.Chunk that is not the last.
const chunkSize = 512 << 10

// Write replaces a file of a sandbox, as its keeper would. It reports false if there is no such sandbox.
func (f *Fake) Write(id string, file sandbox.File, data []byte) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	b := f.boxes[id]
	if b == nil {
		return false
	}
	if b.files == nil {
		b.files = map[sandbox.File][]byte{}
	}
	b.files[file] = data

	return true
}

func (f *Fake) live(id string) *box {
	if b := f.boxes[id]; b != nil && time.Now().Before(b.deadline) {
		return b
	}
	return nil
}

// Exit ends the current launch of a job.
func (f *Fake) Exit(job string, status sandbox.Status) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, b := range f.boxes {
		if b.ref.Job == job {
			b.exits, b.status = time.Now(), status
		}
	}
}

// Use sets what a sandbox reports as its usage while it runs.
func (f *Fake) Use(id string, usage []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.boxes[id].status.Usage = usage
}

// Silence makes all calls fail, or work again.
func (f *Fake) Silence(on bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.silent = on
}

// Launches returns every execution so far, in order.
func (f *Fake) Launches() []Launch {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.launches)
}

// Polls returns how often Poll was called.
func (f *Fake) Polls() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.polls
}

// Live returns the sandboxes that have neither been stopped nor expired.
func (f *Fake) Live() (refs []sandbox.Ref) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id := range f.boxes {
		if b := f.live(id); b != nil {
			refs = append(refs, b.ref)
		}
	}
	return refs
}
