package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// silentNode sends what it has and then nothing more, until it is asked no more.
func silentNode(t *testing.T, say string) (addr string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // else the server does not see that the client leaves
		if say != "" {
			_, _ = io.WriteString(w, say)
			_ = http.NewResponseController(w).Flush()
		}
		<-r.Context().Done()
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// A node that is silent costs a bounded time, whatever was asked of it and
// however much of the answer has come.
func TestCLIEveryWaitEnds(t *testing.T) {
	whole := damaged(t, &datadriven.TestData{})
	for _, tt := range []struct {
		name, say string
		args      []string
		code      int
	}{
		{"no answer", "", []string{"fleet"}, exitcode.Failed},
		{"half an answer", `{"data":`, []string{"seat", "ls"}, exitcode.Failed},
		{"half an export", whole[:len(whole)/2], []string{"audit"}, exitcode.Failed},
		{"no head of a follow", "", []string{"event", "tail", "--after", "0"}, exitcode.Failed},
		{"no answer to mail", "", []string{"send", "dev"}, exitcode.TimedOut},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var stdout, stderr bytes.Buffer
			args := append([]string{"--addr", silentNode(t, tt.say), "--timeout", "500ms"}, tt.args...)
			if code := program().run(t.Context(), args, nil, &stdout, &stderr); code != tt.code {
				t.Errorf("got code %d, want %d", code, tt.code)
			}
			if got := stderr.String(); !strings.Contains(got, "did not answer within 500ms") {
				t.Errorf("got %q, want what was waited for and how long", got)
			}
		})
	}
}

// Ctrl-C is how a follow ends: code 0, nothing said. Silence is no fault, even
// when it lasts longer than the timeout.
func TestCLIFollowEndsWithItsCaller(t *testing.T) {
	t.Parallel()
	addr := silentNode(t, damaged(t, &datadriven.TestData{CmdArgs: []datadriven.CmdArg{{Key: "stream", Vals: []string{"FLEET"}}}}))

	var code, seen int
	var stderr bytes.Buffer

	// On a busy machine even the first line can miss a short timeout, which says nothing about the silence after it.
	for timeout := 500 * time.Millisecond; seen == 0 && timeout <= 8*time.Second; timeout *= 4 {
		ctx, cancel := context.WithCancel(t.Context())
		stdout := writerFunc(func(b []byte) (int, error) {
			if seen += bytes.Count(b, []byte("\n")); seen == 4 {
				time.AfterFunc(2*timeout, cancel)
			}
			return len(b), nil
		})

		stderr.Reset()
		code = program().run(ctx, []string{"--addr", addr, "--timeout", timeout.String(), "event", "tail", "--after", "0"}, nil, stdout, &stderr)
		cancel()
	}

	if code != exitcode.Fine || seen != 4 || stderr.Len() > 0 {
		t.Errorf("got code %d, %d lines and %q, want 0, 4 and nothing said", code, seen, stderr.String())
	}
}

// A signal while a node thinks ends the wait, and mail that may be out is not
// called unsent.
func TestCLIInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		cancel()
		<-r.Context().Done()
	}))
	defer server.Close()
	var stdout, stderr bytes.Buffer
	code := program().run(ctx, []string{"--addr", server.URL, "send", "dev"}, nil, &stdout, &stderr)
	want := "tenure: interrupted; the mail may have been stored: send it again with --id id-1, and no second turn starts\n"
	if code != exitcode.TimedOut || stderr.String() != want {
		t.Errorf("got code %d and %q, want 4 and %q", code, stderr.String(), want)
	}
}

// Whoever reads our output may go away when they have seen enough, as head does:
// no error, nothing said.
func TestCLIClosedOutput(t *testing.T) {
	follower := &datadriven.TestData{CmdArgs: []datadriven.CmdArg{{Key: "stream", Vals: []string{"FLEET"}}}}
	for _, tt := range []struct {
		name string
		say  string
		args []string
	}{
		{"tail", damaged(t, follower), []string{"event", "tail", "--after", "0"}},
		{"export", damaged(t, &datadriven.TestData{}), []string{"event", "export"}},
		{"version", "", []string{"version"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, tt.say) }))
			defer server.Close()
			stdout := writerFunc(func([]byte) (int, error) {
				return 0, &os.PathError{Op: "write", Path: "/dev/stdout", Err: syscall.EPIPE}
			})
			var stderr bytes.Buffer
			code := program().run(t.Context(), append([]string{"--addr", server.URL}, tt.args...), nil, stdout, &stderr)
			if code != exitcode.Fine || stderr.Len() > 0 {
				t.Errorf("got code %d and %q, want 0 and nothing said", code, stderr.String())
			}
		})
	}
}

// TestCLIBrokenConnection: a connection that breaks while the program writes to it is a failure, though
// its error is the same as that of a closed output.
func TestCLIBrokenConnection(t *testing.T) {
	broken := &net.OpError{Op: "write", Net: "tcp", Err: os.NewSyscallError("write", syscall.EPIPE)}
	if outputClosed(fmt.Errorf("asking the log: %w", broken)) {
		t.Error("a broken connection counts as a closed output, so that the program ends with code 0")
	}
}

// What cannot be written is an error like any other: a full disk must not leave
// half an export with code 0.
func TestCLIFailedOutput(t *testing.T) {
	history := damaged(t, &datadriven.TestData{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, history) }))
	defer server.Close()
	full := writerFunc(func([]byte) (int, error) { return 0, syscall.ENOSPC })
	var stderr bytes.Buffer
	code := program().run(t.Context(), []string{"--addr", server.URL, "event", "export"}, nil, full, &stderr)
	if code != exitcode.Failed || !strings.Contains(stderr.String(), "no space left") {
		t.Errorf("got code %d and %q, want 1 and why", code, stderr.String())
	}
}

// Colours are around words that stand alone, and columns stay in line.
func TestCLIColour(t *testing.T) {
	var b bytes.Buffer
	o := output{w: &b, colour: true}
	if err := o.table([]string{"SEAT", "STATE", "NODE"}, [][]string{{"dev", "HELD", "HELDEN"}, {"ops", "UNOWNED", unknown}}); err != nil {
		t.Fatal(err)
	}
	want := "SEAT  STATE    NODE\ndev   \x1b[32mHELD\x1b[0m     HELDEN\nops   \x1b[33mUNOWNED\x1b[0m  \x1b[31munknown\x1b[0m\n"
	if got := b.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Durations as people write them, and as the API does: read back what was
// written, and refuse what has no length or is none.
func TestCLIDurations(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0s", 300 * time.Microsecond: "1ms", 420 * time.Millisecond: "420ms", 59*time.Second + 900*time.Millisecond: "59s",
		3*time.Minute + 4*time.Second: "3m04s", 5*time.Hour + 3*time.Minute: "5h03m", 50 * time.Hour: "2d02h", -2 * time.Second: "-2s",
	} {
		if got := human(d); got != want {
			t.Errorf("%d: got %s, want %s", d, got, want)
		}
	}
	for iso, want := range map[string]string{
		"PT45S": "45s", "PT10M": "10m00s", "P1DT2H3M4.5S": "1d02h", "PT0S": "0s", "P2D": "2d00h",
		"": "", "45S": "45S", "PT-1S": "PT-1S", "PT1S ": "PT1S ", "PT1e3S": "PT1e3S", // no durations: shown as they are
	} {
		if got := humanISO(&iso); got != want {
			t.Errorf("%q: got %q, want %q", iso, got, want)
		}
	}
	// The API writes long durations with weeks, months and years.
	for _, d := range []time.Duration{8 * 24 * time.Hour, 40 * 24 * time.Hour, 400 * 24 * time.Hour} {
		var iso strings.Builder
		model.MarshalDuration(d).MarshalGQL(&iso)
		if got := humanISO(new(strings.Trim(iso.String(), `"`))); got != human(d) {
			t.Errorf("%s: got %s, want %s", &iso, got, human(d))
		}
	}
	for _, d := range []time.Duration{time.Millisecond, 1500 * time.Millisecond, 10 * time.Minute} {
		if got, err := model.UnmarshalDuration(writeISO(d)); err != nil || got != d {
			t.Errorf("%s: got %s, %v back from %s", d, got, err, writeISO(d))
		}
	}
}
