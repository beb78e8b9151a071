package runner_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/journal"
)

// The record escapes what the first attempt may have read plainly, and the SDKs make their prompt of the line's bytes.
func TestALineWithAJournalHasOneSpelling(t *testing.T) {
	const want = `"documents":{"z":"<é/\u2028\n","a":1.50}}` + "\n"
	for _, documents := range []string{`{"z":"<é/` + "\u2028" + `\n","a":1.50}`, `{"z":"\u003c\u00e9\/\u2028\u000a", "a":1.50}`} {
		line, err := runner.EncodeTurn(runner.Request{Documents: []byte(documents), Journal: journal.New(nil, nil)})
		if err != nil || !strings.HasSuffix(string(line), want) {
			t.Errorf("got %s, %v, want it to end with %s", line, err, want)
		}
	}
}
