package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

var errInterrupted = errors.New("interrupted")

// input reads what the command is given, until the command is interrupted. A read of a
// terminal or a pipe cannot be broken off, and one Ctrl-C must be enough there too; the
// read then ends with the process. Nothing is read before it is asked for: a loop of
// the shell may read its lines from the same place.
type input struct{ begin func() io.Reader }

func stdin(cmd *cobra.Command) io.Reader { return interruptible(cmd, cmd.InOrStdin()) }

// interruptible returns a reader of r that fails once the command is interrupted.
func interruptible(cmd *cobra.Command, r io.Reader) io.Reader {
	return input{sync.OnceValue(func() io.Reader {
		read, write := io.Pipe()
		context.AfterFunc(cmd.Context(), func() { _ = write.CloseWithError(errInterrupted) })
		go func() {
			_, err := io.Copy(write, r)
			_ = write.CloseWithError(err)
		}()
		return read
	})}
}

func (in input) Read(p []byte) (int, error) { return in.begin().Read(p) }

// readWhole reads a file, or stdin for "-". It reads one byte more than most, so that the caller can
// refuse what is too long. name is the file's, for errors; what says what it is for.
func readWhole(cmd *cobra.Command, what, path string, most int64) (name string, text []byte, err error) {
	in, name := stdin(cmd), "stdin"
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return path, nil, fmt.Errorf("%s %s: %w", what, path, display.PathError(err))
		}
		defer f.Close()
		in, name = f, path
	}
	text, err = io.ReadAll(io.LimitReader(in, most+1))
	if err != nil {
		return name, nil, fmt.Errorf("%s %s: %w", what, name, display.PathError(err))
	}
	return name, text, nil
}
