package node

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/asyncwriter"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// logLinesLost says how many lines are missing in the log.
const logLinesLost = "log_lines_lost"

// openLogger makes the node's logger from its settings, with the file that it logs to, if any. Logging
// does not block when stderr has no reader or the disk hangs, and neither holds up the other.
func openLogger(ctx context.Context, s nodeconfig.LoggingSection, stderr io.Writer) (*slog.Logger, *os.File, func(), error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(s.Level)); err != nil {
		return nil, nil, nil, fmt.Errorf("logging.level: %w", err)
	}
	handler := func(to io.Writer) slog.Handler {
		if s.Format == "json" {
			return slog.NewJSONHandler(to, &slog.HandlerOptions{Level: level})
		}
		return slog.NewTextHandler(to, &slog.HandlerOptions{Level: level})
	}
	lost := func(to io.Writer, n int) error {
		r := slog.NewRecord(time.Now(), slog.LevelWarn, logLinesLost, 0)
		r.AddAttrs(slog.Int("lines", n), slog.String("do", "read this log faster, make room for it, or log less"))
		return handler(to).Handle(ctx, r)
	}
	var to outputs
	var file *os.File
	if s.File != "" {
		var err error
		if file, err = openLogFile(s.File); err != nil {
			return nil, nil, nil, fmt.Errorf("logging.file %s: %w", s.File, display.PathError(err))
		}
		to = append(to, asyncwriter.New(file, lost))
	}
	if s.Stderr {
		to = append(to, asyncwriter.New(stderr, lost))
	}
	return slog.New(handler(to)), file, func() {
		for _, w := range to {
			_ = w.Close()
		}
		_ = file.Close() // nil says so
	}, nil
}

func openLogFile(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

// reopenLogFile makes file write to what its path names now: logrotate renames or deletes the old file.
func reopenLogFile(file *os.File, log *slog.Logger) {
	if info, err := os.Stat(file.Name()); err == nil && !info.Mode().IsRegular() {
		return // nothing rotates a pipe, and to open one may take for ever
	}
	next, err := openLogFile(file.Name())
	if err == nil {
		defer next.Close()
		err = platform.Redirect(file, next) // no line is lost between the two
	}
	if err != nil {
		log.Warn("log_file_kept", "err", err, "do", "correct what err names, then send SIGHUP again; until then the node logs to the file that it had")
	}
}

// outputs get each line alike.
type outputs []*asyncwriter.Writer

func (o outputs) Write(line []byte) (int, error) {
	for _, w := range o {
		_, _ = w.Write(line) // it never fails
	}
	return len(line), nil
}
