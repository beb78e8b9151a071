package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// Every answer names the credentials. Only a person at a terminal is asked first.
func TestNodeRemoveNamesTheCredentials(t *testing.T) {
	const accepted = `{"data":{"done":{"__typename":"Accepted","position":"7","dryRun":{"would":"refuse node e"}}}}`
	for _, flags := range []string{"--reason r", "--dry-run", "--reason r --yes -o json", "--dry-run -o json"} {
		node := newRecordedNode(t)
		node.replies = []reply{{200, accepted, false}}
		c := program()
		c.terminal = func() bool { return true }

		var out, errs bytes.Buffer
		args := append([]string{"--addr", node.server.URL, "node", "remove", "e"}, strings.Fields(flags)...)
		if code := c.run(t.Context(), args, strings.NewReader("y\n"), &out, &errs); code != exitcode.Fine {
			t.Fatalf("%s: exit %d: %s", flags, code, errs.String())
		}

		if asked := strings.Contains(errs.String(), "for good? [y/N]"); asked != (flags == "--reason r") {
			t.Errorf("%s: asked for a confirmation: %v", flags, asked)
		}

		said := out.String() + errs.String()
		for _, want := range []string{"init DIR --remove e", "--rotate-secret", "api.tokens", "wipe"} {
			if !strings.Contains(said, want) {
				t.Errorf("%s: no %q in\n%s", flags, want, said)
			}
		}
		if json.Valid(out.Bytes()) != strings.HasSuffix(flags, "json") {
			t.Errorf("%s: wrong format:\n%s", flags, out.String())
		}
	}
}
