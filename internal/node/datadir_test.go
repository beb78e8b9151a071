package node_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node"
)

// TestEmptyFilesAreMadeAnew proves that a node starts after a power cut that left the files of its first start empty.
func TestEmptyFilesAreMadeAnew(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"ID", "token"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	release, err := node.OpenDir(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	release()
	if id, err := os.ReadFile(filepath.Join(dir, "ID")); err != nil || len(id) != 33 {
		t.Errorf("got the id %q, %v", id, err)
	}
	token, err := node.MintedToken(filepath.Join(dir, "token"))
	if again, err2 := node.MintedToken(filepath.Join(dir, "token")); err != nil || err2 != nil || token == "" || again != token {
		t.Errorf("got the tokens %q and %q (%v, %v)", token, again, err, err2)
	}
}

// TestOldTemporaryFilesGoFirst proves that the log's server finds the disk without what a dead node's MCP servers left.
func TestOldTemporaryFilesGoFirst(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	seat := filepath.Join(dir, "seats", "clerk")
	for _, tmp := range []string{"tmp-servers", "tmp-servers.old-1"} {
		if err := os.MkdirAll(filepath.Join(seat, tmp, "left"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	release, err := node.OpenDir(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	if left, err := filepath.Glob(filepath.Join(seat, "*", "left")); err != nil || len(left) != 0 {
		t.Errorf("%q is left, %v", left, err)
	}
}

// TestCopyOfADirectoryInUse is refused: it has the same id, so a node on the copy would end the programs of the
// node on the original. With an id of its own it can be used.
func TestCopyOfADirectoryInUse(t *testing.T) {
	t.Parallel()
	dir, other := filepath.Join(t.TempDir(), "data"), filepath.Join(t.TempDir(), "backup")
	release, err := node.OpenDir(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	id, err := os.ReadFile(filepath.Join(dir, "ID"))
	if err != nil {
		t.Fatal(err)
	}
	program := exec.CommandContext(t.Context(), "cat") // until its stdin is closed
	program.Env = []string{"TENURE_CHILD=" + strings.TrimSpace(string(id)) + "/n:1/writer/1/1/"}
	stdin, err := program.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(other, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	soon, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if _, err := node.OpenDir(soon, other); err == nil || !strings.Contains(err.Error(), "it is a copy of a directory that another node is using; delete ID and started/") {
		t.Errorf("got %v", err)
	}
	for _, name := range []string{"ID", "started"} {
		if err := os.RemoveAll(filepath.Join(other, name)); err != nil {
			t.Fatal(err)
		}
	}
	second, err := node.OpenDir(t.Context(), other)
	if err != nil {
		t.Fatal(err)
	}
	second()
	_ = stdin.Close()
	if err := program.Wait(); err != nil {
		t.Errorf("the program of the first node: %v", err)
	}
	release()
	again, err := node.OpenDir(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	again()
}

// hearing calls a function with each line of a log.
type hearing func(line string)

func (h hearing) Write(line []byte) (int, error) { h(string(line)); return len(line), nil }

// TestDataDirInUseIsTold: a node logs that it waits for its predecessor before it does.
func TestDataDirInUseIsTold(t *testing.T) {
	dir := t.TempDir()
	release, err := node.OpenDir(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	ctx, enough := context.WithCancel(t.Context())
	defer enough()
	said := ""
	log := slog.New(slog.NewTextHandler(hearing(func(line string) { said += line; enough() }), nil))
	if _, err := node.OpenDirAnd(ctx, dir, log); !errors.Is(err, context.Canceled) || !strings.Contains(said, fmt.Sprintf("in use by process %d;", os.Getpid())) {
		t.Errorf("got %v after %q", err, said)
	}
}
