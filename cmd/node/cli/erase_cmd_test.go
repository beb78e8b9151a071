package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestEraseAsksAndWaits(t *testing.T) {
	const (
		found   = `"kind":"sender","seats":["desk"],"found":[{"place":"memory","count":22,"what":"rows"}],"shared":[{"handle":"desk","id":"note-1"}]`
		copies  = `"copies":{"conversations":[{"handle":"desk","jobs":["job-1"],"command":"tenure erase --conversation 'c'"}]},`
		dry     = `{"data":{"erase":{"done":true,` + found + `}}}`
		running = `{"data":{"erase":{"id":"e1","done":false,` + copies + found + `}}}`
		done    = `{"data":{"erasure":{"id":"e1","done":true,"completed":"2030-01-02T03:04:05Z",` + found + `}}}`
	)
	for name, tc := range map[string]struct {
		args, says string
		replies    []string
		code       int
		want       string
	}{
		"confirmed":   {"--sender ada --reason r", "y\n", []string{dry, running, done}, exitcode.Fine, "tenure memory forget desk note-1"},
		"copies":      {"--sender ada --reason r --yes", "", []string{running, done}, exitcode.Fine, "job-1); read it, then: tenure erase --conversation 'c'"},
		"no copies":   {"--sender ada --dry-run", "", []string{dry}, exitcode.Fine, "not known"},
		"declined":    {"--sender ada --reason r", "n\n", []string{dry}, exitcode.Failed, "erase sender ada for good (found memory 22)? [y/N]"},
		"dry run":     {"--sender ada --dry-run --yes", "", []string{dry}, exitcode.Fine, "dry run: nothing was changed"},
		"a lost node": {"--sender ada --reason r --yes", "", []string{running, `{}`}, exitcode.Failed, "the erasure goes on, and `tenure erasure show e1`"},
		"no reason":   {"--sender ada", "", nil, exitcode.Usage, "--reason is missing"},
		"nobody":      {"--sender= --reason r", "", nil, exitcode.Usage, "name the customer"},
		"an argument": {"ada --reason r", "", nil, exitcode.Usage, "name the customer"},
		"both":        {"--sender ada --conversation c --reason r", "", nil, exitcode.Usage, "conversation"},
	} {
		node, c := newRecordedNode(t), program()
		for _, body := range tc.replies {
			node.replies = append(node.replies, reply{200, body, false})
		}
		c.terminal = func() bool { return true }
		var out bytes.Buffer
		code := c.run(t.Context(), strings.Fields("--addr "+node.server.URL+" erase "+tc.args), strings.NewReader(tc.says), &out, &out)
		if code != tc.code || !strings.Contains(out.String(), tc.want) || len(node.asked) != len(tc.replies) {
			t.Fatalf("%s: exit code %d after %d requests:\n%s", name, code, len(node.asked), out.String())
		}
		for i, asked := range node.asked {
			if strings.Contains(asked, `"dryRun":true`) != (tc.replies[i] == dry) {
				t.Errorf("%s: request %d is %s", name, i, asked)
			}
		}
	}
}
