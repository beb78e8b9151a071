package logsafe_test

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/logsafe"
)

func TestQuotesAreLoggedOnlyAtDebug(t *testing.T) {
	quoting := fmt.Errorf("no address for Ann: %w", fs.ErrNotExist)
	summarized := fmt.Errorf("ask: %w", logsafe.Summarize(quoting, "status 400"))
	if !errors.Is(summarized, fs.ErrNotExist) || summarized.Error() != "ask: "+quoting.Error() {
		t.Errorf("a summary has changed the error: %v", summarized)
	}

	for _, level := range []slog.Level{slog.LevelInfo, slog.LevelDebug} {
		for err, want := range map[error]string{quoting: logsafe.Withheld, summarized: "status 400"} {
			var out strings.Builder
			log := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: level}))

			got := logsafe.Err(log, err, logsafe.Withheld)
			if got != want || strings.Contains(out.String(), "Ann") != (level == slog.LevelDebug) {
				t.Errorf("at %v: got %q and the log %q, want %q", level, got, out.String(), want)
			}
		}
	}
}
