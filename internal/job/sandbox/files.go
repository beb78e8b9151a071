package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
)

// chunkTimeout bounds the request for one chunk of a file.
const chunkTimeout = 30 * time.Second

// A File is something that a launch's keeper stores for the seat's holder. The command cannot write it.
type File string

// The files of a launch.
const (
	BundleFile File = ""
	// StepsFile has one events.TurnStep in each line, without secrets and with rising numbers. It only grows, and its last
	// line may be incomplete.
	StepsFile File = "steps"
	// CheckpointStateFile has a CheckpointState in JSON. It is replaced after CheckpointFile.
	CheckpointStateFile File = "checkpoint-state"
	// CheckpointFile has the newest checkpoint. It may be replaced between two chunks, so compare it with its digest.
	CheckpointFile File = "checkpoint"
)

// fileNames are the names in controlDir.
var fileNames = map[File]string{
	BundleFile:          bundleFile,
	StepsFile:           "steps.jsonl",
	CheckpointStateFile: "checkpoint.json",
	CheckpointFile:      "checkpoint",
}

// MaxCheckpoint bounds a CheckpointFile, in bytes.
const MaxCheckpoint = wrapper.MaxCheckpoint

// A CheckpointState describes the newest checkpoint of a launch.
type CheckpointState struct {
	Number int       `json:"number,omitempty"` // grows with each CheckpointFile of the launch; 0 while there is none
	Digest string    `json:"digest,omitempty"` // SHA-256, in hex
	At     time.Time `json:"at,omitzero"`      // when it was made
	// Skipped says why the newest try has made none. The older checkpoint then stays.
	Skipped string `json:"skipped,omitempty"`

	// Once a launch with an Input.Checkpoint has started its command, Restored is set, or Afresh says why not.
	Restored bool   `json:"restored,omitempty"`
	Afresh   string `json:"afresh,omitempty"`
}

// A Chunk is a part of a File.
type Chunk struct {
	Data []byte `json:"data,omitempty"`
	Lost bool   `json:"lost,omitempty"` // the node does not have the file, or not yet
}

// Last reports whether the chunk reaches the end that the file has now.
func (c Chunk) Last() bool { return len(c.Data) < inputChunk }

type readArgs struct {
	Ref    Ref   `json:"ref"`
	File   File  `json:"file,omitempty"`
	Offset int64 `json:"offset"`
}

// Read implements Machine.
func (l *Local) Read(ctx context.Context, ref Ref, file File, offset int64) (Chunk, error) {
	name, known := fileNames[file]
	if !known {
		return Chunk{}, fmt.Errorf("a launch has no file %q", file)
	}

	unlock, err := l.lock(ctx, ref.ID)
	if err != nil {
		return Chunk{}, err
	}
	defer unlock()

	if latest, err := l.latest(ref.ID); err != nil || latest.Launch != ref.Launch {
		return Chunk{Lost: err == nil}, err
	}

	f, err := os.Open(filepath.Join(l.control(ref.ID), name))
	if errors.Is(err, os.ErrNotExist) {
		return Chunk{Lost: true}, nil
	}
	if err != nil {
		return Chunk{}, err
	}
	defer f.Close()

	data, err := io.ReadAll(io.NewSectionReader(f, offset, inputChunk))

	return Chunk{Data: data}, err
}

// Read returns a chunk of a launch's file from its host. Unlike a poll, it does not keep the launch alive.
func (r *Router) Read(ctx context.Context, ref Ref, file File, offset int64) (Chunk, error) {
	ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
	defer cancel()

	return r.read.Call(ctx, r.node(ref), readArgs{ref, file, offset})
}
