package asyncwriter_test

import (
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/seat-tenure/tenure/internal/lib/asyncwriter"
)

// A log that is written through lines never blocks the program, even if its reader
// has stopped reading.
func Example() {
	w := asyncwriter.New(os.Stdout, func(to io.Writer, lost int) error {
		_, err := fmt.Fprintf(to, "%d lines were lost\n", lost)
		return err
	})
	plain := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{ReplaceAttr: plain})).Info("turn_started", "seat", "writer")
	w.Close() // waits until the lines are out
	// Output: level=INFO msg=turn_started seat=writer
}
