package cli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestAuditTellsADamagedCopyFromABrokenRule(t *testing.T) {
	t.Parallel()
	history := damaged(t, &datadriven.TestData{CmdArgs: []datadriven.CmdArg{{Key: "usurped"}}})

	for name, c := range map[string]struct {
		answer, want string
		verdict      bool
	}{
		"whole copies":   {`{"data":{"servers":[]}}`, "violations: 1", true},
		"a damaged copy": {`{"data":{"servers":[{"id":"c","problem":"has a damaged copy"}]}}`, "cannot be judged: server c has a damaged copy", false},
		"no server":      {`{"errors":[{"message":"this node hosts no server"}]}`, "the copies were not checked", true},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answer := history
			if r.URL.Path == "/graphql" {
				answer = c.answer
			}
			_, _ = io.WriteString(w, answer)
		}))
		t.Cleanup(node.Close)

		var said bytes.Buffer
		code := program().run(t.Context(), []string{"--addr", node.URL, "audit"}, nil, &said, &said)
		verdict := strings.Contains(strings.ToLower(said.String()), "not legal")
		if code != exitcode.Failed || !strings.Contains(said.String(), c.want) || verdict != c.verdict {
			t.Errorf("%s: exit code %d: %s", name, code, &said)
		}
	}
}
