package e2e_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	// deployToken is in sandbox.env. It needs escapes in JSON, and its two ends are found in any spelling.
	deployToken = `tokenhead"4711\x/tokentail`
	stepsSender = "email:grace@example.org"
)

// A shellCall is a command that the model wants run, with a part of its result and that result's outcome.
type shellCall struct{ command, prints, outcome string }

// shellRounds has the calls of each answer.
var shellRounds = [][]shellCall{
	{{"echo first-$((1+1))", "first-2", "made"}},
	{{"echo broken-$((1+2)); exit 3", "broken-3", "failed"}},
	{{"echo left-$((2+2))", "left-4", "made"}, {"echo right-$((2+3))", "right-5", "made"}},
	{{"seq 10000 13500", "13500", "made"}},
	{{"printenv DEPLOY_TOKEN", "[secret]", "made"}},
	{{"echo 'is " + deployToken + "'", "is [secret]", "made"}},
}

// A roundsModel answers with shellRounds. It sends the arguments of Anthropic's calls in pieces of five bytes. Once, it
// fails a request that brings results, so that the agent sends them again.
type roundsModel struct {
	tool, arguments   string
	requests, answers atomic.Int64
}

func (m *roundsModel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	_, _ = io.Copy(io.Discard, r.Body)
	if m.requests.Add(1) == 4 {
		http.Error(w, `{"type":"error","error":{"type":"api_error","message":"Try again."}}`, http.StatusInternalServerError)
		return
	}

	var calls []shellCall
	round := int(m.answers.Add(1))
	if round <= len(shellRounds) {
		calls = shellRounds[round-1]
	}

	send := streamed(w)
	text := fmt.Sprintf("Round %d.", round)
	id := fmt.Sprint("id_", round)
	if r.URL.Path == "/v1/responses" {
		send("response.created", object{"response": object{"id": id}})
		send("response.output_item.done", object{"item": object{"type": "message", "id": id, "role": "assistant", "content": []any{object{"type": "output_text", "text": text}}}})
		for i, call := range calls {
			item := object{"type": "function_call", "call_id": fmt.Sprint(id, "_", i), "namespace": "functions", "name": m.tool, "arguments": fmt.Sprintf(m.arguments, call.command)}
			send("response.output_item.done", object{"item": item})
		}
		send("response.completed", object{"response": object{"id": id, "usage": object{"input_tokens": answerInput, "output_tokens": answerOutput, "total_tokens": answerInput + answerOutput}}})

		return
	}

	send("message_start", object{"message": object{"id": id, "type": "message", "role": "assistant", "content": []any{}, "usage": object{"input_tokens": answerInput, "output_tokens": 1}}})
	send("content_block_start", object{"index": 0, "content_block": object{"type": "text", "text": ""}})
	send("content_block_delta", object{"index": 0, "delta": object{"type": "text_delta", "text": text}})
	send("content_block_stop", object{"index": 0})

	reason := "end_turn"
	for i, call := range calls {
		reason = "tool_use"
		send("content_block_start", object{"index": i + 1, "content_block": object{"type": "tool_use", "id": fmt.Sprint(id, "_", i), "name": m.tool, "input": object{}}})
		for piece := range slices.Chunk(fmt.Appendf(nil, m.arguments, call.command), 5) {
			send("content_block_delta", object{"index": i + 1, "delta": object{"type": "input_json_delta", "partial_json": string(piece)}})
		}
		send("content_block_stop", object{"index": i + 1})
	}

	send("message_delta", object{"delta": object{"stop_reason": reason}, "usage": object{"output_tokens": answerOutput}})
	send("message_stop", object{})
}

// A runStep is a step as the API shows it.
type runStep struct {
	Number                                          int
	Kind, Text, Tool, CallID, Outcome, Error, Model string
	Input, Output                                   json.RawMessage
	Cut, Redacted                                   bool
	Usage                                           struct{ InputTokens, OutputTokens int64 }
}

// runSteps returns the steps of a job, the text of the API's answer, and whether no more will come.
func (s proxiedSeat) runSteps(t *testing.T, id string) (_ []runStep, text string, ended bool) {
	var answer struct {
		Errors []any
		Data   struct {
			JobSteps struct {
				Steps []runStep
				Ended bool
			}
		}
	}
	data := s.graphText(fmt.Sprintf(`{jobSteps(id: %q) {ended steps {number kind text tool callId outcome error model input output cut redacted
		usage {inputTokens outputTokens}}}}`, id))
	if err := json.Unmarshal(data, &answer); err != nil || answer.Errors != nil {
		t.Fatalf("%v: %s", err, data)
	}

	return answer.Data.JobSteps.Steps, string(data), answer.Data.JobSteps.Ended
}

// startWatchedSeat is startProxiedSeat with a secret in sandbox.env, and with mail that has a sender.
func startWatchedSeat(t *testing.T, m *roundsModel, sandbox string) proxiedSeat {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	model := httptest.NewServer(m)
	t.Cleanup(model.Close)

	secrets := filepath.Dir(fileOf(t, "model-key", proxiedKey))
	if err := os.WriteFile(filepath.Join(secrets, "deploy"), []byte(deployToken), 0o600); err != nil {
		t.Fatal(err)
	}

	document := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
providers: {openai: {url: "%[1]s/v1", key: model-key}, anthropic: {url: %[1]q, key: model-key}}
roles:
  - {handle: dev, runner: {sandbox: {}}, confine: strict, network: none, secrets: {deploy: deploy}, sandbox: {read: [%s], %s,
     env: {DEPLOY_TOKEN: "${secret:deploy}", CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: "1"}}}
`, model.URL, agentsAtHome, sandbox))
	dir := t.TempDir()
	node := startProgram(t, os.Args[0], "run", "--data-dir", dir, "--api-listen", "127.0.0.1:0", "--company", document, "--secrets-dir", secrets)
	node.awaitHeld(0, 1, startLimit)
	node.must(nil, "send", "dev", "--from", stepsSender, "--text", "Look around.")

	return proxiedSeat{running: node, dataDir: dir}
}

// TestSandboxedAgentsLeaveTheirSteps: the steps of Claude Code and Codex have each command and its result, in order and once.
// No secret is in them, and an erasure of the sender removes them.
func TestSandboxedAgentsLeaveTheirSteps(t *testing.T) {
	installAgentsAtHome(t)
	for agent, c := range map[string]struct{ sandbox, tool, arguments string }{
		"claude-code": {`model_provider: anthropic, command: [claude, -p, --allowedTools, Bash]`, "Bash", `{"command":%q}`},
		"codex": {
			fmt.Sprintf("model_provider: openai, command: [sh, -c, %q]", read(t, "../../examples/coding/codex.sh")),
			"exec_command", `{"cmd":%q,"login":false}`,
		},
	} {
		t.Run(agent, func(t *testing.T) {
			m := &roundsModel{tool: c.tool, arguments: c.arguments}
			s := startWatchedSeat(t, m, c.sandbox)
			last := fmt.Sprintf("Round %d.", len(shellRounds)+1)
			if shown := s.ended(t); !strings.Contains(shown, last) {
				t.Fatalf("the agent has not finished:\n%s", shown)
			}

			var steps []runStep
			var text string
			id := s.job(t)
			fleettest.Eventually(t, time.Minute, "the steps have ended", func() (ended bool) {
				steps, text, ended = s.runSteps(t, id)
				return ended
			})
			m.wantSteps(t, steps)

			text += s.must(nil, "job", "show", id, "--steps")
			for _, secret := range []string{"tokenhead", "tokentail", proxiedKey} {
				if strings.Contains(text, secret) || s.stored(secret) {
					t.Errorf("the steps have %s", secret)
				}
			}
			if !s.stored("right-5") {
				t.Error("the streams were not searched")
			}

			s.must(nil, "erase", "--sender", stepsSender, "--reason", "she asked", "--yes")
			if left, text, _ := s.runSteps(t, id); len(left) > 0 {
				t.Errorf("the erasure has left %.500s", text)
			}
		})
	}
}

func (m *roundsModel) wantSteps(t *testing.T, steps []runStep) {
	var got, want []string
	var results []runStep
	for i, step := range steps {
		var calls []struct{ ID string }
		if step.Kind == "answer" && len(step.Input) > 0 {
			_ = json.Unmarshal(step.Input, &calls) // the comparison shows what is missing
		}
		got = append(got, fmt.Sprint(step.Kind, " ", step.Text, step.CallID, " ", calls, " ", step.Usage))

		if step.Kind == "own_tool" {
			results = append(results, step)
		} else if step.Text == "" && !strings.Contains(step.Error, "status 500: Try again.") {
			t.Errorf("the failed request is %+v", step)
		}
		if step.Number != i+1 {
			t.Errorf("step %d has the number %d", i+1, step.Number)
		}
	}

	for round, calls := range append(slices.Clone(shellRounds), nil) {
		if round == 3 {
			want = append(want, "answer  [] {0 0}")
		}

		var ids, own []string
		for i := range calls {
			ids = append(ids, fmt.Sprintf("{id_%d_%d}", round+1, i))
			own = append(own, fmt.Sprintf("own_tool id_%d_%d [] {0 0}", round+1, i))
		}
		want = append(append(want, fmt.Sprintf("answer Round %d. %v {%d %d}", round+1, ids, answerInput, answerOutput)), own...)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}

	for i, call := range slices.Concat(shellRounds...) {
		step := results[i]
		input := fmt.Sprintf(m.arguments, strings.ReplaceAll(call.command, deployToken, "[secret]"))
		isCall := step.Tool == m.tool && string(step.Input) == input
		isResult := step.Outcome == call.outcome && strings.Contains(string(step.Output)+step.Error, call.prints)
		isMarked := step.Cut == strings.HasPrefix(call.command, "seq") && step.Redacted == strings.Contains(call.prints, "[secret]")
		if !isCall || !isResult || !isMarked {
			t.Errorf("%s: got %s %s %s %.300s %.300s, cut %t, redacted %t", call.command, step.Tool, step.Input, step.Outcome, step.Output, step.Error, step.Cut, step.Redacted)
		}
	}
}
