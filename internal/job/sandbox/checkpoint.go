package sandbox

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// takeEvery is how often a keeper looks for a new checkpoint.
	takeEvery = 500 * time.Millisecond
	// maxSaving is more than the wrapper writes into its SavingFile.
	maxSaving = 32 << 10
)

// A taker copies checkpoints from the command's temporary directory to controlDir. The command can write anything into the first.
type taker struct {
	*keeper
	dir           string
	state, stored CheckpointState // state describes the CheckpointFile in dir, and stored is in the CheckpointStateFile
}

// takeCheckpoints takes each new checkpoint until ctx ends. The function that it returns ends that, and takes the last one.
func (k *keeper) takeCheckpoints(ctx context.Context, dir string) (finish func()) {
	t := &taker{keeper: k, dir: dir}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for retry.Sleep(ctx, takeEvery) {
			t.take()
		}
	}()

	return func() {
		cancel()
		<-done
		t.take()
	}
}

// take brings dir up to date. What it cannot read now, it leaves to the next call.
func (t *taker) take() {
	var says wrapper.Saving
	if json.Unmarshal(t.read(wrapper.SavingFile, maxSaving), &says) != nil {
		return
	}

	t.state.Skipped = prefix(t.hide(says.Skipped), maxWhy)
	if t.Checkout.Resume && !t.state.Restored && t.state.Afresh == "" { // only the first word counts
		t.state.Afresh = prefix(t.hide(says.Afresh), maxWhy)
		t.state.Restored = says.Restored && says.Afresh == ""
	}
	if says.Digest != "" && says.Digest != t.state.Digest {
		t.copy(says.Digest)
	}

	if t.state != t.stored && durable.WriteJSON(filepath.Join(t.dir, fileNames[CheckpointStateFile]), t.state) == nil {
		t.stored = t.state
	}
}

// copy stores the checkpoint if it has that digest. One that is still being written has another.
func (t *taker) copy(digest string) {
	data := t.read(wrapper.CheckpointFile, MaxCheckpoint)
	if len(data) == 0 || fmt.Sprintf("%x", sha256.Sum256(data)) != digest {
		return
	}
	if err := durable.WriteFile(filepath.Join(t.dir, fileNames[CheckpointFile]), data); err != nil {
		t.state.Skipped = prefix("the sandbox's node cannot store the checkpoint: "+err.Error(), maxWhy)
		return
	}

	t.state.Number++
	t.state.Digest = digest
	t.state.At = time.Now().UTC()
}

// read returns a file of the command, or nil unless it is a regular one within the limit.
func (t *taker) read(name string, limit int) []byte {
	f, err := t.openFile(name)
	if err != nil {
		return nil
	}
	defer f.Close()

	data, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if err != nil || len(data) > limit {
		return nil
	}

	return data
}
