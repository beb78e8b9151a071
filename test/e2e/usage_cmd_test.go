package e2e_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// chargingAgent charges something invalid and then 600 tokens, calls a tool, and replies with the results. If the mail
// says "unfinished", it fails when there is no room.
const chargingAgent = `read -r turn
call() { printf '{"type":"call","id":"1","tool":"%s","args":%s}\n' "$1" "$2"; read -r result; all="$all$result,"; }
call charge '{"usd":-1}'
call charge '{"input_tokens":500,"cached_tokens":100,"output_tokens":100}'
call recall '{"query":"boat"}'
case $turn$all in
*unfinished*'"room":false'*) echo '{"type":"failed","why":"no room"}' ;;
*) printf '{"type":"done","reply":[%s0]}\n' "$all" ;;
esac
`

func startCompany(t *testing.T, document string) *running {
	t.Helper()
	node := startIsolating(t, "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", fileOf(t, "company.yaml", document))
	node.awaitReady()
	return node
}

func (p *running) usage(handle string) (u apiUsage) {
	p.must(&u, "usage", handle, "--window", "month", "-o", "jsonl")
	return u
}

// TestUsageAndCaps: a program reaches its cap, and each command that a person tries says so.
func TestUsageAndCaps(t *testing.T) {
	t.Parallel()
	role := `runner: {exec: [sh, ` + fileOf(t, "agent.sh", chargingAgent) + `]}, budget: {tokens: {month: 500}}`
	node := startCompany(t, `company: {name: Acme, timezone: Pacific/Honolulu}
roles:
  - {handle: writer, price: {input: 2, cached: 1, output: 10}, `+role+`}
  - {handle: slow, `+role+`}
`)
	reply := node.must(nil, "send", "writer", "--data", "{}", "--wait", "-o", "jsonl")
	for _, want := range []string{"charge refused: usd", `"room":false`, "recall refused: the budget of writer"} {
		if !strings.Contains(reply, want) {
			t.Errorf("the program did not read %q: %s", want, reply)
		}
	}
	node.must(nil, "send", "slow", "--data", `"unfinished"`)
	node.await(30*time.Second, "turn_waits")

	u := node.usage("writer")
	if u.Tokens != 600 || u.Cached != 100 || u.USD != 0.0019 || u.Turns != 1 || !u.Exhausted || *u.Caps.Tokens != 500 || u.Caps.USD != nil {
		t.Errorf("got %+v", u)
	}
	var all map[string]any
	first, _, _ := strings.Cut(node.must(nil, "usage", "--window", "month", "--at", u.From.Format(time.DateOnly), "-o", "jsonl"), "\n")
	if err := json.Unmarshal([]byte(first), &all); err != nil {
		t.Fatal(err)
	}

	if len(all) != 14 || all["handle"] != nil || all["tokens"] != 1200.0 || all["unpricedTokens"] != 600.0 {
		t.Errorf("the company has %s", first)
	}
	why := "(cap: 500 tokens a month); mail waits until it resets at " + u.Until.Format(time.DateOnly) + "T00:00:00-10:00"
	for command, want := range map[string]struct {
		code int
		says string
	}{
		"send writer --data {} --wait=300ms": {4, why},
		"seat explain writer":                {0, why},
		"seat show writer":                   {0, why},
		"fleet":                              {0, why},
		"usage":                              {0, why},
		"usage writr":                        {1, "writer"},
		"usage --at 2020-01-01":              {1, "100 days"},
		"usage --window year":                {2, "day, week or month"},
		"event export":                       {0, "usage-charged"},
		"audit":                              {0, ""},
	} {
		if stdout, stderr, code := node.tenure(strings.Fields(command)...); code != want.code || !strings.Contains(stdout+stderr, want.says) {
			t.Errorf("tenure %s: exit %d, want %+v\n%.2000s%s", command, code, want, stdout, stderr)
		}
	}
}

// TestJobsAreCharged: a launch counts as a turn and reports through its file, and its resume waits at the cap.
func TestJobsAreCharged(t *testing.T) {
	t.Parallel()
	agent := fileOf(t, "agent.sh", `read -r turn
echo '{"type":"call","id":"1","tool":"run_sandbox","args":{"brief":"Build."}}'; read -r result
echo '{"type":"done","reply":1}'
`)
	for usage, want := range map[string][2]float64{`{"usd":2.5}`: {2.5, 0}, `oops`: {0, 1}} {
		command := fileOf(t, "job.sh", `echo '`+usage+`' >"$JOB_USAGE_FILE"`)
		node := startCompany(t, `company: {name: Acme}
roles: [{handle: dev, runner: {exec: [sh, `+agent+`]}, sandbox: {command: [sh, `+command+`]}, budget: {turns: {month: 2}}}]`)
		node.must(nil, "send", "dev", "--data", "{}", "--wait")
		fleettest.Eventually(t, time.Minute, "the resume is due", func() bool { return strings.Contains(node.must(nil, "job", "ls", "-o", "json"), "READY") })
		if u := node.usage("dev"); u.Turns != 2 || [2]float64{u.USD, float64(u.Unreported)} != want {
			t.Errorf("%s: counted %+v", usage, u)
		}
	}
}
