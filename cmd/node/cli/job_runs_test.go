package cli

import (
	"strings"
	"testing"
)

func TestRunsOnTheCommandLine(t *testing.T) {
	const (
		issue = `"handle":"dev","conversation":"team/shop#12","issueUrl":"https://h/issues/12"`
		run   = issue + `,"pullRequestUrl":"https://h/pulls/13","issueTitle":"An empty cart",` +
			`"usage":{"tokens":120,"inputTokens":100,"cachedTokens":60,"outputTokens":20,"usd":0.25,"exact":false}`
		job = `"id":"job-0123456789abcdef0123456789abcdef","kind":"SANDBOX","state":"RUNNING","launch":2,"placed":true,"node":"node-1","brief":"You are",`

		waiting = " waiting for `concurrency`, or for the end of a pause or a cap\n"

		empty  = `{"data":{"findConversations":{"openKnown":true,"pageInfo":{},"edges":[]}}}`
		queued = `{"data":{"findConversations":{"openKnown":true,"pageInfo":{},"edges":[{"node":{"handle":"dev","unanswered":[{},{}]}}]}}}`
		denied = `{"errors":[{"message":"no","extensions":{"code":"FORBIDDEN"}}]}`
		asks   = `"state":"WAITING","customer":"repository:ada","asked":"Which\u001b[2J?\nSay.",` + run
	)
	jobs := func(node string) string { return `{"data":{"jobs":{"pageInfo":{},"edges":[{"node":{` + node + `}}]}}}` }
	noJobs := `{"data":{"jobs":{"pageInfo":{},"edges":[]}}}`
	shown := `{"data":{"conversation":{` + asks + `,"messages":[{"author":"PERSON","text":"hi","delivery":"DELIVERED"}]}}}`

	for name, c := range map[string]struct {
		args    string
		replies []string
		stdout  []string
		stderr  string
	}{
		"a run":       {"job ls", []string{jobs(job + run), empty}, []string{"KIND", "FOR", "node-1  #13  ~$0.25  #12 An empty cart"}, ""},
		"no title":    {"job ls", []string{jobs(job + issue), empty}, []string{"node-1  team/shop#12"}, ""},
		"no issue":    {"job ls", []string{jobs(job + `"handle":"dev"`), empty}, []string{"KIND", "FOR", "NODE    ABOUT", "You are"}, ""},
		"a bad title": {"job ls", []string{jobs(job + issue + `,"issueTitle":"\u001b[2J"`), empty}, []string{`#12 "\x1b[2J"`}, ""},
		"queued":      {"job ls", []string{jobs(job + run), queued}, nil, "dev has 2 mails" + waiting},
		"partly read": {"job ls", []string{jobs(job + run), strings.Replace(queued, "true", "false", 1)}, nil, "dev has at least 2 mails" + waiting},
		"not allowed": {"job ls", []string{jobs(job + run), denied}, nil, "is unknown\n"},
		"no run":      {"job ls", []string{noJobs}, nil, ""},
		"a script":    {"job ls -o json", []string{jobs(job + run)}, []string{`"jobs"`}, ""},
		"shown": {
			"job show j", []string{`{"data":{"job":{` + job + run + `,"ran":"PT90S","retries":1,"checkpoint":{"skipped":"too large"}}}}`},
			[]string{"An empty cart", "~$0.25", "120: 100 input, of which 60 cached, and 20 output; not exact", "1m30s", "retries", "none is stored", "too large"}, "",
		},
		"a question": {
			"conversation ls", []string{strings.Replace(empty, "[]", `[{"node":{`+asks+`}}]`, 1)},
			[]string{"repository:ada  #13  ~$0.25  An empty cart"}, "",
		},
		"as JSON": {"conversation show dev k -o json", []string{shown}, []string{`"issueTitle"`, `"asked"`, `0.25`}, ""},
		"opened":  {"conversation show dev k", []string{shown}, []string{"title         An empty cart", "Say.", "comment on the issue"}, ""},
		"a reply": {
			"conversation reply dev k --text hi", []string{`{"data":{"done":{"__typename":"Accepted","position":"1"}}}`, shown},
			[]string{"https://h/issues/12", "comment on the issue"}, "",
		},
	} {
		node := newRecordedNode(t)
		for _, body := range c.replies {
			node.replies = append(node.replies, reply{200, body, false})
		}

		var out, errs strings.Builder
		code := program().run(t.Context(), strings.Fields("--addr "+node.server.URL+" "+c.args), strings.NewReader(""), &out, &errs)
		stdout, stderr := out.String(), errs.String()
		if code != 0 || !strings.HasSuffix(stderr, c.stderr) || (c.stderr == "") != (stderr == "") {
			t.Errorf("%s: exit code %d, and on stderr %q", name, code, stderr)
		}
		for _, want := range c.stdout {
			if !strings.Contains(stdout, want) {
				t.Errorf("%s: want %q in\n%s", name, want, stdout)
			}
		}
		for line := range strings.Lines(stdout) {
			if strings.Contains(line, "\x1b") || (len(line) > 132 && !strings.Contains(c.args, "json")) {
				t.Errorf("%s: the line %q is not readable", name, line)
			}
		}
	}
}
