package node_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/node"
)

var keepingDoc = strings.NewReplacer("retries: 1", "retries: 3, checkpoint: 5s", "timeout: 1h", "timeout: 3h",
	"archive: {}", "retention: {files_size: 4MiB, turns: 1h}").Replace(publishingDoc)

// keepingDesk is a publishingDesk whose role has sandbox.checkpoint.
type keepingDesk struct {
	*publishingDesk
	base       atomic.Value // the head of the default branch
	unreadable atomic.Bool  // checkpoints
	unchunked  atomic.Bool  // only the chunks of large checkpoints are unreadable
	slow       atomic.Bool  // each read of a checkpoint takes longer than its interval
	undeleted  atomic.Bool  // nothing in BLOBS can be erased

	// While stall is set, the next write of a checkpoint's last message takes it and waits for its close, as in a frozen node.
	stall atomic.Pointer[chan struct{}]
}

func atKeepingDesk(t *testing.T, test func(*testing.T, *keepingDesk), beforeStart ...func(*testing.T, *node.Given)) {
	t.Helper()
	t.Parallel()
	secrets := t.TempDir()
	if err := os.WriteFile(filepath.Join(secrets, "forge"), []byte(forgetest.Token), 0o600); err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		d := &keepingDesk{publishingDesk: &publishingDesk{hub: forgetest.NewGitHub(t), hooks: map[string]gitHook{}, steps: map[string]int{}}}
		d.base.Store(mirrortest.Base)
		d.placingDesk = newPlacingDesk(t, keepingDoc, func(g *node.Given) {
			for _, prepare := range beforeStart {
				prepare(t, g)
			}
			g.Secrets.Dir = secrets
			g.ForgeTransport = anyForge{d.hub}
			g.Git = movingBase{mirrortest.Git{Remote: &d.remote, Around: d.git}, &d.base}
			g.Store = keepingStore{g.Store, d}
		})

		d.issue = d.label()
		d.expectRunning("b:" + firstIssue)
		test(t, d)
	})
}

// movingBase is a Git whose default branch a test can move.
type movingBase struct {
	mirrortest.Git
	base *atomic.Value
}

func (g movingBase) Read(ctx context.Context, repo events.RepositorySpec, p events.JobPush) (gitmirror.Branch, error) {
	b, err := g.Git.Read(ctx, repo, p)
	b.Base = g.base.Load().(string)
	if p.Ref == "" {
		b.HasNew = mirrortest.Contains(b.Base, p.New)
	}

	return b, err
}

type keepingStore struct {
	broker.Store
	d *keepingDesk
}

func (s keepingStore) Stream(st events.Stream) broker.Stream {
	if st != events.StreamBlobs {
		return s.Store.Stream(st)
	}

	return keepingStream{s.Store.Stream(st), s.d}
}

type keepingStream struct {
	broker.Stream
	d *keepingDesk
}

func isCheckpoint(subject string) bool {
	return strings.Contains(subject, ".sessions.dev.") && !strings.HasSuffix(subject, ".used")
}

func (s keepingStream) Append(ctx context.Context, w events.Write) (uint64, error) {
	if isCheckpoint(w.Subject) && strings.HasSuffix(w.Subject, ".head") {
		if thawed := s.d.stall.Swap(nil); thawed != nil {
			<-*thawed
			ctx = context.WithoutCancel(ctx)
		}
	}

	return s.Stream.Append(ctx, w)
}

func (s keepingStream) Last(ctx context.Context, subject string) (events.Message, error) {
	unreadable := s.d.unreadable.Load() || (s.d.unchunked.Load() && !strings.HasSuffix(subject, ".head"))
	if unreadable && isCheckpoint(subject) {
		return events.Message{}, events.ErrUnavailable
	}
	if s.d.slow.Load() && isCheckpoint(subject) {
		retry.Sleep(ctx, 6*time.Second)
	}

	return s.Stream.Last(ctx, subject)
}

func (s keepingStream) Erase(ctx context.Context, seq uint64) error {
	if s.d.undeleted.Load() {
		return events.ErrUnavailable
	}

	return s.Stream.Erase(ctx, seq)
}

// current returns the newest launch of the first issue.
func (d *keepingDesk) current() sandboxtest.Launch {
	d.t.Helper()
	return d.lastLaunch(d.job(firstIssue).Sandbox.Node)
}

// keeperWrites has the keeper of the newest launch store its files.
func (d *keepingDesk) keeperWrites(state sandbox.CheckpointState, work string) {
	d.t.Helper()
	l := d.current()
	data, _ := json.Marshal(state)
	d.machines[l.Node].Write(l.ID, sandbox.CheckpointFile, []byte(work))
	d.machines[l.Node].Write(l.ID, sandbox.CheckpointStateFile, data)
}

func stateOfCheckpoint(number int, work string) sandbox.CheckpointState {
	return sandbox.CheckpointState{Number: number, Digest: blob.Digest([]byte(work)), At: time.Now()}
}

// save makes a checkpoint, gives the holder time to copy it, and returns when it was made.
func (d *keepingDesk) save(number int, work string) time.Time {
	d.t.Helper()
	state := stateOfCheckpoint(number, work)
	d.keeperWrites(state, work)
	d.Advance(3 * time.Second)

	return state.At
}

// freezeSaving leaves the holder in the middle of storing a checkpoint, until thaw.
func (d *keepingDesk) freezeSaving(number int, work string) (thaw func()) {
	thawed := make(chan struct{})
	d.stall.Store(&thawed)
	d.save(number, work)
	if d.stall.Load() != nil {
		d.t.Fatal("the holder has not begun to store the checkpoint")
	}

	release := sync.OnceFunc(func() { close(thawed) })
	d.t.Cleanup(release)

	return func() {
		release()
		d.Advance(5 * time.Second)
	}
}

// replaceHolder cuts node a off until node d has the seat. a then finds its connection again.
func (d *keepingDesk) replaceHolder() {
	d.nodes["a"].twin.Conn.Faults.CutOff(true)
	d.node = d.join("d", "0")
	d.revise("placement: {node: a}\n    concurrency", "placement: {node: d}\n    concurrency")
	d.Until(func() bool { return d.node.held() == 1 })
	d.nodes["a"].twin.Conn.Faults.CutOff(false)
	d.Advance(5 * time.Second)
}

func (d *keepingDesk) dropSandbox() {
	l := d.current()
	_ = d.machines[l.Node].Stop(d.t.Context(), l.Ref)
}

// retryAfter calls lose, and returns the next launch.
func (d *keepingDesk) retryAfter(lose func()) sandboxtest.Launch {
	d.t.Helper()
	before := d.job(firstIssue).Sandbox.Launch
	lose()
	d.Until(func() bool { return d.job(firstIssue).Sandbox.Launch > before })
	d.Advance(time.Second)

	return d.current()
}

// expectRetry checks what a launch got, and why the job says that it started afresh.
func (d *keepingDesk) expectRetry(l sandboxtest.Launch, start, work, afresh string) {
	d.t.Helper()
	says := d.job(firstIssue).Checkpoint.Afresh
	if l.Push.Start != start || string(l.Checkpoint) != work || says != afresh {
		d.t.Errorf("launch %d starts at %q with %.40q, afresh because %q; want %q, %.40q, %q", l.Launch, l.Push.Start, l.Checkpoint, says, start, work, afresh)
	}
}

// shop lends the searches of the erasure tests.
func (d *keepingDesk) shop() *sagaShop {
	return &sagaShop{Fleet: d.Fleet, t: d.t, nodes: map[string]*hosted{"a": d.node}}
}

// expectStored searches the streams for the bytes of a checkpoint.
func (d *keepingDesk) expectStored(work string, want bool) {
	d.t.Helper()
	if found := d.shop().holding(work); (len(found) > 0) != want {
		d.t.Errorf("%q is in %q, want it stored: %t", work, found, want)
	}
}
