package e2e_test

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestCommandsWithNarrowTokens(t *testing.T) {
	t.Parallel()
	dir, company := jobCompany(t)
	tokens := ""
	for name, rights := range map[string]string{"web": "send seats=clerk", "ada": "decide", "eve": "decide", "bob": "operate seats=clerk"} {
		writeFile(t, filepath.Join(dir, name), strings.Repeat(name, 12))
		tokens += fmt.Sprintf("%s:%s %s\n", name, strings.Repeat(name, 12), rights)
	}
	api := startNode(t, fleetNode(t, "a", externalBroker(t), company, "--api-tokens", fileOf(t, "tokens", tokens))...)
	api.awaitReady()
	job := ""
	for _, c := range []struct {
		line string // the token's name, and the arguments
		code int
		want string
	}{
		{"bob send clerk --id buyA-1 --wait", 0, "done"},
		{"ada job ls", 0, `(job-\w+) +clerk +APPROVAL`},
		{"eve job approve JOB", 1, "there is no job"},
		{"web job ls", 1, "decide or read; the role of web is send"},
		{"ada job cancel JOB --yes", 1, "role operate"},
		{"ada job approve JOB --dry-run", 0, "would"},
		{"ada job approve JOB", 0, "accepted"},
		{"ada job wait JOB", 0, "MADE"},
		{"web send clerk --id 1 --wait --follow", 0, `(?s)token:web/1.*done`},
		{"web send clerk --id 1 --wait", 0, "this mail is skipped"},
		{"web send other", 1, "limited to the seats clerk"},
		{"ada send clerk", 1, "send or operate; the role of ada is decide"},
		{"bob seat ls", 0, "clerk"},
		{"bob seat show clerk", 0, "HELD"},
		{"bob seat logs clerk", 0, ""},
		{"bob inbox ls clerk", 0, ""},
		{"bob turn ls clerk", 0, "token:web/1"},
		{"bob memory ls clerk", 0, ""},
		{"bob usage", 0, "clerk"},
		{"bob seat pause clerk --reason r", 0, "accepted"},
		{"bob fleet", 1, "concerns the whole company"},
	} {
		args := strings.Fields(strings.ReplaceAll(c.line, "JOB", job))
		out, errs, code := api.tenure(append(args[1:], "--token-file", filepath.Join(dir, args[0]))...)
		found := regexp.MustCompile(c.want).FindStringSubmatch(out + errs)
		if code != c.code || found == nil {
			t.Errorf("%s: exit %d, want %d with %q\n%s%s", c.line, code, c.code, c.want, out, errs)
		} else if len(found) > 1 {
			job = found[1]
		}
	}
}
