package nodes

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// An Archive is a folder and a key for a fleet's archive.
type Archive struct{ program, store, key string }

// NewArchive makes both in dir.
func NewArchive(ctx context.Context, program, dir string) (Archive, error) {
	a := Archive{program: program, store: filepath.Join(dir, "archive"), key: filepath.Join(dir, "archive.key")}
	if _, err := launcher.Output(Command(ctx, program, "archive", "keygen", "--file", a.key)); err != nil {
		return Archive{}, err
	}
	return a, os.Mkdir(a.store, 0o700)
}

// NodeFlags make a node write the archive, if its company has the key archive.
func (a Archive) NodeFlags(tick time.Duration) []string {
	return []string{"--archive-store", a.store, "--archive-key-file", a.key, "--archive-tick", tick.String()}
}

// Read runs a command on the archive, and returns what it prints.
func (a Archive) Read(ctx context.Context, args ...string) (string, error) {
	return launcher.Output(Command(ctx, a.program, append(args, "--archive", a.store, "--key", a.key+".pub")...))
}

// AwaitCalls waits until the archive has at least that many calls that a seat has made since then.
func (a Archive) AwaitCalls(ctx context.Context, seat string, since time.Time, want int) error {
	return poll.For(ctx, 3*time.Minute, time.Second, func() error {
		lines, err := a.Read(ctx, "call", "ls", seat, "--outcome", "made", "--since", since.Format(time.RFC3339Nano), "--limit", strconv.Itoa(want), "-o", "jsonl")
		if got := strings.Count(lines, "\n"); err == nil && got < want {
			return fmt.Errorf("the archive has %d calls of %s, want %d", got, seat, want)
		}
		return err
	})
}
