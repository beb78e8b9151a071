package cli

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"
)

// untyped is a terminal at which nobody types anything.
type untyped struct {
	asked chan struct{}
	never <-chan struct{}
}

func (u untyped) Read([]byte) (int, error) {
	close(u.asked)
	<-u.never
	return 0, io.EOF
}

// TestStdinIsInterrupted proves that one Ctrl-C ends a command that waits for what
// somebody types, also where it asks whether it may.
func TestStdinIsInterrupted(t *testing.T) {
	for _, line := range []string{
		"audit --file -", "company validate -", "company diff -", "send writer --data -", "seat fence writer --reason test",
	} {
		t.Run(line, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			terminal := untyped{make(chan struct{}), t.Context().Done()}
			go func() {
				<-terminal.asked
				interrupt()
			}()
			c, ended := program(), make(chan int, 1)
			c.terminal = func() bool { return true }
			var errs bytes.Buffer
			go func() { ended <- c.run(ctx, strings.Fields(line), terminal, io.Discard, &errs) }()
			select {
			case code := <-ended:
				if code != 1 || !strings.Contains(errs.String(), "interrupted") {
					t.Errorf("exit %d, %s", code, errs.String())
				}
			case <-time.After(time.Minute):
				t.Fatal("it goes on waiting")
			}
		})
	}
}

// TestMailIsUTF8 proves that text in another encoding is refused where it is read: on its way it would become other text.
func TestMailIsUTF8(t *testing.T) {
	var errs bytes.Buffer
	code := program().run(t.Context(), []string{"send", "writer", "--data", "-", "--addr", "http://127.0.0.1:1"}, strings.NewReader("\"K\xf6ln\""), io.Discard, &errs)
	if code != 2 || !strings.Contains(errs.String(), "stdin is not UTF-8") {
		t.Errorf("exit %d, %s", code, errs.String())
	}
}

// TestStdinIsLeftAlone proves that a command which is not told to read stdin does not:
// in a loop of the shell it would take the lines that the loop has yet to read.
func TestStdinIsLeftAlone(t *testing.T) {
	terminal := untyped{make(chan struct{}), t.Context().Done()}
	program().run(t.Context(), []string{"send", "writer", "--data", "{}", "--addr", "http://127.0.0.1:1"}, terminal, io.Discard, io.Discard)
	if code := program().run(t.Context(), []string{"company", "validate", "../../../examples/acme/company.yaml"}, terminal, io.Discard, io.Discard); code != 0 {
		t.Errorf("validate: exit %d", code)
	}
	select {
	case <-terminal.asked:
		t.Error("stdin was read")
	default:
	}
}
