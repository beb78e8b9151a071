package forge_test

import (
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

func TestALogIsKeptUpToItsLastError(t *testing.T) {
	cleanup := strings.Repeat("@cleanup\n", 1000)
	long := strings.Repeat("x", 4096) // it fills the reader's buffer
	for name, c := range map[string]struct{ log, want string }{
		"GitHub":          {"\ufeff@FAIL\n@##[error]exit 1\n" + cleanup, "FAIL\n##[error]exit 1\n"},
		"Gitea":           {"@FAIL\n@  ❌  Failure - Main make\n" + cleanup, "FAIL\n  ❌  Failure - Main make\n"},
		"two errors":      {"@##[error]a\n@b\n@##[error]c\n@d\n", "##[error]a\nb\n##[error]c\n"},
		"far apart":       {"@##[error]a\n" + cleanup + "@##[error]bcdefg\n@d", "cleanup\ncleanup\ncleanup\n##[error]bcdefg\n"},
		"a long message":  {"@##[error]a\nb\n@c\nd\n", "##[error]a\nb\n"},
		"no stamps":       {"a\n##[error]b\nc\n", "a\n##[error]b\n"},
		"no error":        {cleanup + "@the end!", "cleanup\ncleanup\ncleanup\ncleanup\nthe end!"},
		"a quoted mark":   {"@echo '##[error]'\n@b\n", "echo '##[error]'\nb\n"},
		"a long error":    {"##[error]" + long + "end\nc\n", long[:36] + "end\n"},
		"within one line": {"##[error]a\n" + long + "##[error]b\n", "##[error]a\n"},
		"empty":           {},
	} {
		log := strings.ReplaceAll(c.log, "@", "2026-10-01T12:00:00.1234567Z ")
		if got, err := forge.UpToLastError(strings.NewReader(log), 40); err != nil || got != c.want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, c.want)
		}
	}

	if _, err := forge.UpToLastError(iotest.ErrReader(io.ErrUnexpectedEOF), 40); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a broken download gives %v", err)
	}
}

func TestALongLogTakesLittleMemory(t *testing.T) {
	for _, start := range []string{"", "##[error]"} {
		log := strings.NewReader(start + strings.Repeat("x", 16<<20))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := forge.UpToLastError(log, 4096)
		runtime.ReadMemStats(&after)

		if took := after.TotalAlloc - before.TotalAlloc; err != nil || took > 1<<20 {
			t.Errorf("it took %d bytes: %v", took, err)
		}
	}
}

func FuzzUpToLastError(f *testing.F) {
	f.Add("2026-10-01T12:00:00.1Z ##[error]ä\nb\n2026-10-01T12:00:00.1Z c", uint8(4))
	f.Fuzz(func(t *testing.T, log string, limit uint8) {
		got, err := forge.UpToLastError(strings.NewReader(log+"\n##[error]!"), int(limit)+1)
		if err != nil || len(got) > int(limit)+1 || !strings.HasSuffix(got, "!") {
			t.Errorf("got %q and %v", got, err)
		}
	})
}
