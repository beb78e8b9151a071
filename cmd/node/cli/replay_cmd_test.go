package cli

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestReplay proves that a replay prints an address that works, that other commands can ask it,
// and that it ends when it is interrupted.
func TestReplay(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	out, printed := io.Pipe()
	var said bytes.Buffer
	ended := make(chan int, 1)
	go func() {
		ended <- Run(ctx, []string{"replay", "../../../testdata/histories/killed-node.jsonl"}, strings.NewReader(""), printed, &said)
		_ = printed.Close()
	}()
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("%v: %s", err, &said)
	}
	addr, code, _ := strings.Cut(strings.TrimSpace(address), "/#")
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, addr+"/session", strings.NewReader(`{"code":"`+code+`"}`))
	if err != nil {
		t.Fatal(err)
	}
	signedIn, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	_ = signedIn.Body.Close()
	http.DefaultClient.CloseIdleConnections()
	if signedIn.StatusCode != http.StatusOK {
		t.Errorf("signing in with %s: %s", address, signedIn.Status)
	}
	var fleet, problems bytes.Buffer
	if code := Run(t.Context(), []string{"fleet", "--addr", addr}, strings.NewReader(""), &fleet, &problems); code != exitcode.Fine || !strings.Contains(fleet.String(), "5 of 5 held") {
		t.Errorf("tenure fleet: exit code %d\n%s%s", code, &fleet, &problems)
	}
	interrupt()
	if code := <-ended; code != exitcode.Fine || !strings.Contains(said.String(), "read-only") {
		t.Errorf("exit code %d: %s", code, &said)
	}
}

// TestReplayOfAPipe proves that an export can come through a pipe that has a name, as shells make of <(zcat FILE).
func TestReplayOfAPipe(t *testing.T) {
	history, err := os.ReadFile("../../../testdata/histories/killed-node.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(pipe, history, 0o600) }()
	var out, said bytes.Buffer
	code := Run(t.Context(), []string{"seat", "who", "writer", "--at", "60", "--file", pipe}, strings.NewReader(""), &out, &said)
	if code != exitcode.Fine || !strings.Contains(out.String(), "node-3") {
		t.Errorf("exit code %d: %s%s", code, &out, &said)
	}
	if err := <-written; err != nil {
		t.Error(err)
	}
}
