package cli

import (
	"regexp"
	"strings"
	"testing"
)

func TestWaitsOnTheCommandLine(t *testing.T) {
	const (
		waits     = `"id":"job-1","handle":"lead","state":"WAITING",`
		timer     = waits + `"kind":"TIMER","due":"2026-03-02T09:00:00Z"`
		questions = waits + `"kind":"QUESTIONS","questions":[{"to":"a","question":"why?","replyText":"42"},` +
			`{"to":"b","question":"how?","failed":"it\u001b broke"},{"to":"c","question":"when?"}]`
		tooOld = `{"errors":[{"message":"Cannot query field \"due\" on type \"Job\".","extensions":{"code":"BAD_REQUEST"}}]}`
		tree   = `{"data":{"explainTurn":{"answer":{"outcome":"done"},"cost":{"usd":3.5,"complete":true},"turns":[
{"handle":"lead","eventId":"m","outcome":"suspended","usd":1,"job":{"id":"job-1","kind":"questions","state":"waiting"}},
{"handle":"a","eventId":"q","parent":"m","outcome":"suspended","usd":2.5},
{"handle":"b","eventId":"s","parent":"q","outcome":"running","attempts":[{"node":"n1"}]},
{"handle":"a","eventId":"answer","parent":"q","outcome":"done"},
{"handle":"lead","eventId":"f","parent":"m","outcome":"suspended","job":{"id":"job-2","kind":"timer","state":"waiting","due":"2026-03-02T09:00:00Z"}}]}}}`
	)
	list := func(j string) string { return `{"data":{"jobs":{"pageInfo":{},"edges":[{"node":{` + j + `}}]}}}` }
	one := func(j string) string { return `{"data":{"job":{` + j + `}}}` }

	for _, c := range []struct {
		args    string
		replies []string
		want    string
	}{
		{"job ls --kind timer", []string{list(timer)}, `(?m)^job-1 +lead +TIMER +WAITING .* until 2026-03-02T09:00:00Z$`},
		{"job ls", []string{list(questions)}, `QUESTIONS +WAITING .* 1 of 3 answered; missing: c`},
		{"job ls", []string{tooOld, list(waits + `"kind":"APPROVAL"`)}, `APPROVAL +WAITING`},
		{"job show j", []string{one(timer)}, `due +2026-03-02T09:00:00Z\nnote +.tenure job answer job-1 TEXT. ends the wait early`},
		{"job show j", []string{one(questions)}, `asked +a: why\?\n +reply +42\nasked +b: how\?\n +failed +"it\\x1b broke"\nasked +c: when\?\n +reply +none has come\n$`},
		{"job show j", []string{tooOld, one(waits + `"kind":"APPROVAL"`)}, `APPROVAL`},
		{"turn explain lead m", []string{strings.Replace(tree, `"state":"waiting","due"`, `"state":"stuck","outcome":"done","due"`, 1)}, `timer: done; it is stuck`},
		{"turn explain lead m", []string{tree}, regexp.QuoteMeta(`
turn    lead: suspended
  job   job-1, questions: waiting for the answers
  cost  $1
turn      a: suspended
  cost    $2.5
turn        b on n1, epoch 0, revision unknown: running
turn      a: done
turn    lead: suspended
  job   job-2, timer: waiting until 2026-03-02T09:00:00Z
cost    $3.5
`)},
	} {
		node := newRecordedNode(t)
		for _, body := range c.replies {
			node.replies = append(node.replies, reply{200, body, false})
		}

		var out strings.Builder
		code := program().run(t.Context(), strings.Fields("--addr "+node.server.URL+" "+c.args), strings.NewReader(""), &out, &out)
		if code != 0 || !regexp.MustCompile(c.want).MatchString(out.String()) {
			t.Errorf("%s: exit code %d, want %s in\n%s", c.args, code, c.want, &out)
		}
	}
}
