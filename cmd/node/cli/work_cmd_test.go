package cli

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestCancelAndStop(t *testing.T) {
	done := func(fields string) string {
		return `{"data":{"done":{"__typename":"Accepted","position":"7"` + fields + `}}}`
	}
	const (
		paid    = `,"cancelled":{"open":["pays: the timer job-1"],"calls":[{"handle":"pays","tool":"bank__pay","arguments":"{\"eur\":9}","outcome":"made"}],"incomplete":false}`
		refused = `{"data":{"done":{"__typename":"Refused","code":"UNKNOWN_MAIL","message":"no such thing"}}}`
		seats   = `{"data":{"seats":{"edges":[{"node":{"handle":"a","state":"HELD"}},{"node":{"handle":"gone","state":"REMOVED"}},{"node":{"handle":"b","state":"UNOWNED"}}]}}}`
		none    = `{"data":{"pausedTurn":{"state":"NONE"}}}`
		would   = `,"dryRun":{"would":"end it"}`
	)
	for name, tc := range map[string]struct {
		args, says  string
		replies     []string
		code        int
		want, asked string // patterns
	}{
		"calls":      {"work cancel lead m --reason r", "y\n", []string{done(paid)}, exitcode.Fine, `call +pays: bank__pay \{"eur":9\}, made`, `"eventId":"m","handle":"lead","reason":"r"`},
		"no calls":   {"work cancel lead m --reason r --yes", "", []string{done(`,"cancelled":{"calls":[]}`)}, exitcode.Fine, `nothing was open.*none were made`, ""},
		"incomplete": {"work cancel lead m --reason r --yes", "", []string{done(`,"cancelled":{"incomplete":true}`)}, exitcode.Fine, `some may be missing`, ""},
		"dry run":    {"work cancel lead m --dry-run", "", []string{done(would + paid)}, exitcode.Fine, `would +end it\nends +pays: the timer job-1\ncall +pays`, `"dryRun":true`},
		"declined":   {"work cancel lead m --reason r", "n\n", nil, exitcode.Failed, `cancel the work of mail "m" of seat lead\? `, ""},
		"refused":    {"work cancel lead m --reason r --yes", "", []string{refused}, exitcode.Failed, `UNKNOWN_MAIL`, ""},
		"no reason":  {"work cancel lead m", "", nil, exitcode.Usage, `--reason is missing`, ""},
		"no mail":    {"work cancel lead --reason r", "", nil, exitcode.Usage, `the mail's id`, ""},

		"between turns": {"seat stop a --conversation c --yes", "", []string{done(`,"turn":{"state":"NONE","detail":"cancelled"}`)}, exitcode.Fine, `none runs\nwork +cancelled`, ""},
		"all": {
			"seat stop --all", "y\n", []string{seats, done(""), done(""), none, none}, exitcode.Fine,
			`pause 2 seats\? .*stop seat a.*stop seat b`, `"a",[^}]*"stopTurn":true.*"b",[^}]*"stopTurn":true.*"a","position"`,
		},
		"all but one":       {"seat stop --all --yes", "", []string{seats, refused, done(""), none}, exitcode.Failed, `stop seat b.*stop seat a: `, ""},
		"all, dry run":      {"seat stop --all --dry-run", "", []string{seats, done(would), done(would)}, exitcode.Fine, `end it.*end it`, `"dryRun":true.*"dryRun":true`},
		"all, declined":     {"seat stop --all", "n\n", []string{seats}, exitcode.Failed, `nothing was done`, ""},
		"all and a seat":    {"seat stop a --all", "", nil, exitcode.Usage, `leave out either`, ""},
		"all, conversation": {"seat stop --all --conversation c", "", nil, exitcode.Usage, `belongs to one seat`, ""},
		"resume all":        {"seat resume --all --yes", "", []string{seats, done(""), done("")}, exitcode.Fine, `resume seat a.*resume seat b`, `"a","reason":"resumed by hand".*"b","reason"`},
		"no seat":           {"seat stop", "", nil, exitcode.Usage, `handle`, ""},
	} {
		node := newRecordedNode(t)
		for _, body := range tc.replies {
			node.replies = append(node.replies, reply{200, body, false})
		}
		c := program()
		c.terminal = func() bool { return true }

		var out bytes.Buffer
		code := c.run(t.Context(), strings.Fields("--addr "+node.server.URL+" "+tc.args), strings.NewReader(tc.says), &out, &out)
		if code != tc.code || !regexp.MustCompile("(?s)"+tc.want).Match(out.Bytes()) || len(node.asked) != len(tc.replies) {
			t.Errorf("%s: exit code %d after %d requests:\n%s", name, code, len(node.asked), &out)
		}
		if asked := strings.Join(node.asked, "\n"); !regexp.MustCompile("(?s)" + tc.asked).MatchString(asked) {
			t.Errorf("%s: asked %s, want %s", name, asked, tc.asked)
		}
	}
}
