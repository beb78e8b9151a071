package cli_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/cli"
)

func stepsAnswer(cursor, rest string, steps ...string) string {
	for i, s := range steps {
		steps[i] = `{"attempt":1,"number":1,"at":"2027-01-04T10:00:00Z",` + s + `}`
	}
	return fmt.Sprintf(`{"data":{"jobSteps":{"steps":[%s],"cursor":%q,%s}}}`, strings.Join(steps, ","), cursor, rest)
}

// showSteps runs `job show` against a node that gives these answers, and returns the cursors that it was asked for.
func showSteps(t *testing.T, answers []string, args ...string) (code int, out, errs string, cursors []string) {
	asked := make(chan string, len(answers))
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Variables struct{ After string } }
		json.NewDecoder(r.Body).Decode(&request)
		if len(asked) == len(answers) {
			http.Error(w, "it asked too often", http.StatusBadRequest)
			return
		}

		w.Header().Set("Content-Type", "application/json")
		asked <- request.Variables.After
		io.WriteString(w, answers[len(asked)-1])
	}))
	defer node.Close()

	var stdout, stderr bytes.Buffer
	code = cli.Run(t.Context(), append([]string{"--addr", node.URL, "job", "show", "job-1"}, args...), nil, &stdout, &stderr)
	for len(asked) > 0 {
		cursors = append(cursors, <-asked)
	}

	return code, stdout.String(), stderr.String(), cursors
}

var runAnswers = []string{
	stepsAnswer("a", `"more":true`,
		`"kind":"answer","model":"m","took":"PT2S","text":"Testing.\n$ rm -rf \u001b[2J","usage":{"inputTokens":400,"outputTokens":50,"usd":0.002},
		"input":[{"id":"c1","tool":"Bash","input":{"command":"cd shop\ngo test ./..."}},{"id":"c2","tool":"Read","input":{"file_path":"go.mod"}}]`,
		`"kind":"own_tool","tool":"Read","callId":"c2","took":"PT1S","outcome":"made","input":{"file_path":"go.mod"},"output":"module shop\n"`),
	stepsAnswer("b", `"more":false`,
		`"kind":"own_tool","tool":"Bash","callId":"c1","took":"PT12S","outcome":"failed","input":{"command":"cd shop\ngo test ./..."},"error":"FAIL\rok"`),
	`{"errors":[{"message":"the broker did not answer","extensions":{"code":"UNAVAILABLE"}}]}`,
	stepsAnswer("c", `"ended":true`,
		`"attempt":2,"kind":"gap","text":"steps 1 to 3 have expired or were lost"`,
		`"attempt":2,"kind":"own_tool","tool":"shell","callId":"c1","outcome":"made","input":{"command":["bash","-lc","ls"]},"output":"a"`,
		`"attempt":2,"kind":"answer","error":"no credit","input":[{"id":"c3","tool":"exec_command","input":{"cmd":"pwd"}}]`),
}

func TestJobShowFollowsSteps(t *testing.T) {
	t.Parallel()
	const want = `launch 1, 2027-01-04
10:00:00  answer  m  2s  400 tokens in (0 cached), 50 out  $0.002
          │ Testing.
          │ $ rm -rf \x1b[2J
          [1] $ cd shop
              > go test ./...
          [2] → Read {"file_path":"go.mod"}
10:00:01  [2] result  Read  1s
            │ module shop
10:00:12  [1] result  Bash  failed  12s
            │ FAIL\rok

launch 2, 2027-01-04
          (steps 1 to 3 have expired or were lost)
          $ ls
10:00:00  result  shell
            │ a
10:00:00  answer
          $ pwd
          error │ no credit
`

	code, out, errs, cursors := showSteps(t, runAnswers, "-f")
	if code != 0 || out != want || !slices.Equal(cursors, []string{"", "a", "b", "b"}) {
		t.Errorf("exit %d after %q: %s\n%s", code, cursors, errs, out)
	}

	if code, out, errs, _ := showSteps(t, runAnswers, "-f", "-o", "json"); code != 0 || strings.Count(out, "}\n{") != 5 {
		t.Errorf("exit %d: %s\n%s", code, errs, out)
	}
}

func TestJobShowPrintsTheStepsSoFar(t *testing.T) {
	t.Parallel()
	code, out, errs, _ := showSteps(t, runAnswers, "--steps", "-o", "json")
	var got struct{ Steps []struct{ CallID string } }
	if err := json.Unmarshal([]byte(out), &got); err != nil || code != 0 || len(got.Steps) != 3 || got.Steps[2].CallID != "c1" {
		t.Errorf("exit %d: %s\n%s", code, errs, out)
	}

	for answer, want := range map[string]string{
		stepsAnswer("a", `"unrecorded":"its role has no proxy"`): "job-1 has no steps: its role has no proxy",
		`{"data":{"jobSteps":null}}`:                             "UNKNOWN_JOB",
	} {
		if code, _, errs, _ := showSteps(t, []string{answer}, "-f"); code != 1 || !strings.Contains(errs, want) {
			t.Errorf("exit %d: %s, want %s", code, errs, want)
		}
	}
}

func TestJobShowKeepsTheEndsOfALongResult(t *testing.T) {
	t.Parallel()
	output := `first\n` + strings.Repeat(`ok\n`, 300) + `FAIL`
	answers := []string{stepsAnswer("a", `"ended":true`, `"kind":"own_tool","tool":"Bash","input":{"command":"make"},"output":"`+output+`"`)}

	_, out, errs, _ := showSteps(t, answers, "--steps")
	hasEnds := strings.Contains(out, "│ first\n") && strings.Contains(out, "│ …\n") && strings.HasSuffix(out, "│ FAIL\n")
	if !hasEnds || strings.Count(out, "\n") > 20 || !strings.Contains(errs, "--full") {
		t.Errorf("%s%s", out, errs)
	}

	if _, out, _, _ := showSteps(t, answers, "--full"); strings.Count(out, "│ ok\n") != 300 {
		t.Error(out)
	}
}
