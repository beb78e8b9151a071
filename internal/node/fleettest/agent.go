package fleettest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// AgentCode is the program that test seats run, when the binary was started as
// one: `BINARY test-agent BEHAVIOUR DIR`. It speaks the exec runner's protocol
// and leaves what it did in DIR, where the test, and not the node, reads it.
//
//	gate      waits for the test between start and done
//	stubborn  as gate, and does not go when it is asked to
//	calls     sends mail, waits for the test, sends again, done
//	busy      makes calls until one is refused; after Calm, done
func AgentCode() (code int, is bool) {
	if len(os.Args) != 4 || os.Args[1] != "test-agent" {
		return 0, false
	}
	return runAgent(os.Args[2], os.Args[3]), true
}

type agentTurn struct {
	Seat    string `json:"seat"`
	Epoch   uint64 `json:"epoch"`
	Attempt int    `json:"attempt"`
	Events  []struct {
		ID string `json:"id"`
	} `json:"events"`
}

func runAgent(behaviour, dir string) int {
	in := bufio.NewReader(os.Stdin)
	var turn agentTurn
	line, err := in.ReadBytes('\n')
	if err != nil || json.Unmarshal(line, &turn) != nil {
		return 1
	}
	note(dir, "%s started epoch %d attempt %d event %s", turn.Seat, turn.Epoch, turn.Attempt, turn.Events[0].ID)
	switch behaviour {
	case "busy":
		if _, err := os.Stat(filepath.Join(dir, "calm")); err != nil {
			return beBusy(in, dir, turn)
		}
		behaviour = ""
	case "calls":
		call(in, dir, turn, 1)
	case "stubborn":
		signal.Ignore(syscall.SIGTERM)
		note(dir, "%s stays", turn.Seat)
	}
	if behaviour != "" {
		passGate(dir, turn.Epoch)
	}
	if behaviour == "calls" {
		call(in, dir, turn, 2)
	}
	note(dir, "%s done epoch %d", turn.Seat, turn.Epoch)
	fmt.Printf(`{"type":"done","reply":{"epoch":%d}}`+"\n", turn.Epoch)
	return 0
}

// call sends mail to the seat "sink" and notes the node's answer.
func call(in *bufio.Reader, dir string, turn agentTurn, n int) {
	fmt.Printf(`{"type":"call","id":"%d","tool":"send","args":{"to":"sink","data":{"n":%d}}}`+"\n", n, n)
	line, err := in.ReadString('\n')
	if err != nil {
		line = err.Error()
	}
	note(dir, "%s call %d epoch %d answer %q", turn.Seat, n, turn.Epoch, line)
}

// beBusy asks for a seat's status again and again, and notes each call that was
// let through and when it was made, until one is refused.
func beBusy(in *bufio.Reader, dir string, turn agentTurn) int {
	for n := 1; ; n++ {
		made := time.Now()
		fmt.Printf(`{"type":"call","id":"%d","tool":"seat_status","args":{"seat":"sink"}}`+"\n", n)
		line, err := in.ReadString('\n')
		if err != nil || !strings.Contains(line, `"ok":true`) {
			return 1
		}
		note(dir, "%s called epoch %d at %d", turn.Seat, turn.Epoch, made.UnixNano())
		<-time.After(5 * time.Millisecond)
	}
}

// Calm lets the turns of a busy agent that begin from now on end at once.
func Calm(t *testing.T, dir string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "calm"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

// note appends one line, whole, to the file that the test reads.
func note(dir, format string, args ...any) {
	f, err := os.OpenFile(filepath.Join(dir, "notes"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		os.Exit(9)
	}
	defer f.Close()
	fmt.Fprintf(f, format+"\n", args...)
}

// gatePath is a FIFO: opening it for reading waits until the test opens it.
func gatePath(dir string, epoch uint64) string {
	return filepath.Join(dir, fmt.Sprintf("gate-%d", epoch))
}

func passGate(dir string, epoch uint64) {
	f, err := os.Open(gatePath(dir, epoch))
	if err == nil {
		_ = f.Close()
	}
}

// AgentDir makes the folder of a test agent, with gates for the first epochs.
func AgentDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for epoch := uint64(1); epoch <= 8; epoch++ {
		if err := syscall.Mkfifo(gatePath(dir, epoch), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// OpenGate lets the agent of that epoch go on, whether it waits already
// or comes later. A FIFO that is opened for reading and writing does not block, and stays
// open as long as it has a writer.
func OpenGate(t *testing.T, dir string, epoch uint64) {
	t.Helper()
	f, err := os.OpenFile(gatePath(dir, epoch), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
}

// Notes returns what the agents noted.
func Notes(t *testing.T, dir string) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(dir, "notes"))
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return string(raw)
}

// AwaitNote waits until an agent has noted that. Notes are a file of another
// process, so there is no event of ours to wait on: the kernel's notice of a
// write to the folder is.
func AwaitNote(t *testing.T, dir, want string) {
	t.Helper()
	fd, err := syscall.InotifyInit1(syscall.IN_CLOEXEC | syscall.IN_NONBLOCK) // so that a read has a deadline
	if err != nil {
		t.Fatal(err)
	}
	f := os.NewFile(uintptr(fd), "inotify")
	defer f.Close()
	if _, err := syscall.InotifyAddWatch(fd, dir, syscall.IN_CLOSE_WRITE); err != nil {
		t.Fatal(err)
	}
	if err := f.SetReadDeadline(time.Now().Add(Patiently(30 * time.Second))); err != nil {
		t.Fatal(err)
	}
	for buf := make([]byte, 4096); !strings.Contains(Notes(t, dir), want); {
		if _, err := f.Read(buf); err != nil {
			t.Fatalf("no agent has noted %q: %v; what there is:\n%s", want, err, Notes(t, dir))
		}
	}
}
