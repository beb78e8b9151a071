package email_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/email"
)

func TestTextThatLooksLikeStructureIsKept(t *testing.T) {
	for name, c := range map[string]struct{ raw, want string }{
		"no boundary":             {"Content-Type: multipart/mixed\n\nHello\n--\nAda", "Hello\n--\nAda"},
		"more than the boundary":  {"Content-Type: multipart/mixed; boundary=b\n\n--b\n\nUse\n--batch\nhere\n--b--", "Use\n--batch\nhere"},
		"a word after the header": {"Content-Type: text/plain\nThanks", "Thanks"},
	} {
		if got := email.ParseContent(email.Heading{}, []byte(c.raw)).Text; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAFileThatIsNoMessageIsStoredWhole(t *testing.T) {
	data := strings.Repeat("key: value\n", 20_000) // as a forward, it has too long a header
	if got := lastFile(t, encoded("application/yaml", data)); got != data {
		t.Errorf("it is stored as %.100q", got)
	}
}
