package subprocess_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestAdviceFitsTheFailure(t *testing.T) {
	for said, want := range map[string]string{
		"FileNotFoundError: [Errno 2] No such file or directory: 'a'": "add that path to confine.show",
		"Error: EACCES: permission denied, open 'a'":                  "add that path to confine.show",
		"OSError: [Errno 30] Read-only file system: 'a'":              "isolated: it can write",
		"sqlite3.OperationalError: unable to open database file":      "isolated: it can write",
		"KeyError: 'OPENAI_API_KEY'":                                  "env and secrets",
		"API Error: 404 Not Found":                                    "",
		"KeyError: 'order'":                                           "",
	} {
		if got := subprocess.Advice("Traceback", said); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", said, got, want)
		}
	}
}
