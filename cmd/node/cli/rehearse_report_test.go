package cli

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// expectAnswered runs a command against a node with these answers, and checks that it asks for each of them and for no more.
func expectAnswered(t *testing.T, args string, answers []string, code int, want string) {
	t.Helper()
	node := newRecordedNode(t)
	for _, body := range answers {
		node.replies = append(node.replies, reply{status: 200, body: body})
	}
	var out bytes.Buffer
	got := program().run(t.Context(), strings.Fields("--addr "+node.server.URL+" "+args), strings.NewReader(""), &out, &out)
	if got != code || !strings.Contains(out.String(), want) || strings.Contains(out.String(), "\x1b") || len(node.asked) != len(answers) {
		t.Errorf("%s: exit code %d after %d requests, want %d after %d, with %q:\n%s", args, got, len(node.asked), code, len(answers), want, &out)
	}
}

func TestRehearseReportsWhatTheNodeAnswers(t *testing.T) {
	planOf := func(estimate, turns string) string {
		return `{"data":{"rehearsalPlan":{"parallel":0,"estimate":{` + estimate + `},"turns":[` + turns + `]}}}`
	}
	turn := func(fields string) string { return `{"data":{"rehearseTurn":{` + fields + `}}}` }
	const (
		m1      = `{"eventId":"m1"}`
		skipped = `{"eventId":"m2","skipped":"it was cut"}`
		denied  = `{"errors":[{"message":"not for you","extensions":{"code":"FORBIDDEN"}}]}`
		escapes = `"state":"FAILED","why":"\u001b","message":"\u001b","approximate":["\u001b"],"after":{"reply":"\u001b","calls":[{"tool":"\u001b"}]}`
	)
	one, two, same := planOf("", m1), planOf("", m1+","+m1), turn(`"state":"DONE","sameCalls":true`)
	long := turn(`"state":"DONE","after":{"reply":"` + strings.Repeat("x", 50) + `"}`)
	for _, c := range []struct {
		flags   string
		answers []string
		code    int
		want    string
	}{
		{"--last 0", nil, exitcode.Usage, "--last"},
		{"--last 100000", nil, exitcode.Usage, "--last"},
		{"--company missing.yaml", nil, exitcode.Failed, "missing.yaml"},
		{"", []string{denied}, exitcode.Failed, "not for you"},
		{"", []string{`{"data":{"rehearsalPlan":{"problems":[{"message":"a typo"}]}}}`}, exitcode.BadConfig, "a typo"},
		{"--conversation k", []string{planOf("", "")}, exitcode.Failed, `no turn of the conversation "k"`},
		{"--conversation k --flagged", []string{planOf("", "")}, exitcode.Fine, "no reply with a bad rating"},
		{"", []string{planOf("", "")}, exitcode.Fine, "no such turn"},
		{"", []string{planOf("", skipped)}, exitcode.Fine, "none of the turns can be rehearsed"},
		{"--dry-run", []string{one}, exitcode.Fine, "the cost is unknown"},
		{"--dry-run", []string{planOf(`"inputTokens":7`, m1)}, exitcode.Fine, "7 tokens; the model has no price"},
		{"", []string{one, turn(`"state":"RUNNING"`), same}, exitcode.Fine, "1 same"},
		{"", []string{two, denied}, exitcode.Failed, "not finished: "},
		{"", []string{two, turn(`"state":"STOPPED","why":"the cap is reached"`)}, exitcode.Failed, "the cap is reached"},
		{"", []string{one, turn(`"state":"DONE","after":{}`)}, exitcode.Fine, "(no reply)"},
		{"", []string{one, long}, exitcode.Fine, "x…"},
		{"--full", []string{planOf("", `{"eventId":"\u001b"}`), turn(escapes)}, exitcode.Failed, "1 turn failed"},
	} {
		expectAnswered(t, "rehearse desk "+c.flags, c.answers, c.code, c.want)
	}
}

func TestARehearsalWaitsForAHolderForALimitedTime(t *testing.T) {
	var asked atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close") // an open connection would stop the bubble's clock
		code := []string{"NO_HOLDER", "HOLDER_UNAVAILABLE", "UNAVAILABLE"}[asked.Add(1)%3]
		fmt.Fprintf(w, `{"errors":[{"message":"it moves","extensions":{"code":%q}}]}`, code)
	}))
	defer node.Close()
	synctest.Test(t, func(t *testing.T) {
		cl, err := client.New(node.URL, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		_, err = (&rehearsing{node: cl}).rehearse(t.Context(), "m")
		if waited := time.Since(began); err == nil || waited < holderAwaited || waited > 2*holderAwaited {
			t.Errorf("got %v after %s, want an error after %s", err, waited, holderAwaited)
		}
	})
}

func TestARehearsalsReportHasOneUnitAndDifferingTurnsFirst(t *testing.T) {
	answers := []string{
		`{"data":{"rehearsalPlan":{"estimate":{},"turns":[{"eventId":"m1"},{"eventId":"m2"}]}}}`,
		`{"data":{"rehearseTurn":{"state":"DONE","sameCalls":true,"before":{"usage":{"inputTokens":7}}}}}`,
		`{"data":{"rehearseTurn":{"state":"DONE","sameCalls":false,"after":{"usage":{"inputTokens":9,"usd":0.5}}}}}`,
	}
	for _, want := range []string{"REPLY AFTER\nm2 ", "9 tokens"} {
		expectAnswered(t, "rehearse desk", answers, exitcode.Fine, want)
	}
}
