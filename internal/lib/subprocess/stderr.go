package subprocess

import (
	"bufio"
	"cmp"
	"io"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	stderrLine   = 4 << 10 // bytes of one line that are logged
	stderrRate   = 50      // lines logged in one second; the rest is counted
	headLines    = 5       // first lines kept for an error: a stack trace begins with its cause
	tailLines    = 10      // last lines kept for an error
	tailLineSize = 300     // bytes of each
)

// stderrLog logs what a program says on stderr, line by line, within bounds,
// and keeps its last words. One goroutine uses it; last is read after that ended.
type stderrLog struct {
	log        *slog.Logger
	wrote      func(line string, cut bool) // is told every line
	hide       Hide
	second     time.Time // when the current second began
	logged     int       // in the current second
	suppressed int       // since the last report
	last       []string
}

// readFrom reads until the last writer is gone.
func (s *stderrLog) readFrom(r io.Reader) {
	lines := bufio.NewReaderSize(r, stderrLine)
	for {
		line, err := readLine(lines, stderrLine+longestSecret, true)
		text, cut := s.hide.Beginning(string(line), stderrLine)
		if text = strings.TrimRight(text, "\r\n"); cut {
			text = cmp.Or(text, "…")
		}
		if text != "" {
			s.wrote(text, cut)
			s.line(text)
		}
		if err != nil {
			s.reportSuppressed()
			return
		}
	}
}

func (s *stderrLog) line(text string) {
	if len(s.last) > headLines+tailLines {
		s.last = slices.Replace(s.last, headLines, headLines+2, "…")
	}
	s.last = append(s.last, shorten.Bytes(text, tailLineSize, shorten.Ellipsis))

	if now := time.Now(); now.Sub(s.second) >= time.Second {
		s.reportSuppressed()
		s.second, s.logged = now, 0
	}
	if s.logged == stderrRate {
		s.suppressed++
		return
	}
	s.logged++
	s.log.Debug("runner_stderr", "line", text) // it may quote a customer; see package logsafe
}

func (s *stderrLog) reportSuppressed() {
	if s.suppressed > 0 {
		s.log.Debug("runner_stderr_suppressed", "lines", s.suppressed)
		s.suppressed = 0
	}
}
