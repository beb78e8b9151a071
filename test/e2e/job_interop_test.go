package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// suspendingModel speaks Anthropic's messages. It calls run_sandbox, and once it reads the result, submits that.
func suspendingModel(w http.ResponseWriter, r *http.Request) {
	var asked struct {
		Model    string
		Tools    []modelTool
		Messages json.RawMessage
	}
	json.NewDecoder(r.Body).Decode(&asked)
	said := string(asked.Messages)
	name, args := "run_sandbox", `{"brief":"Count the stock."}`
	if strings.Contains(said, "42 reams") && strings.Contains(said, "How much paper") {
		name, args = "submit", `{"reply":"We have 42 reams."}`
	}
	type object = map[string]any
	start, delta, reason := object{"type": "text", "text": ""}, object{"type": "text_delta", "text": "Done."}, "end_turn"
	for _, tool := range asked.Tools {
		if strings.HasSuffix(tool.Name, name) && !strings.Contains(said, `"tool_result"`) {
			start = object{"type": "tool_use", "id": "toolu_1", "name": tool.Name, "input": object{}}
			delta, reason = object{"type": "input_json_delta", "partial_json": args}, "tool_use"
		}
	}
	send, usage := streamed(w), object{"input_tokens": 1, "output_tokens": 1}
	send("message_start", object{"message": object{"id": "msg_1", "type": "message", "role": "assistant", "model": asked.Model, "content": []any{}, "usage": usage}})
	send("content_block_start", object{"index": 0, "content_block": start})
	send("content_block_delta", object{"index": 0, "delta": delta})
	send("content_block_stop", object{"index": 0})
	send("message_delta", object{"delta": object{"stop_reason": reason}, "usage": usage})
	send("message_stop", object{})
}

// TestInteropClaudeCodeResumesOnAnotherNode: Claude Code suspends on a seat's question and loses its node. That seat
// gets one answer, the final one.
func TestInteropClaudeCodeResumesOnAnotherNode(t *testing.T) {
	needsAgents(t)
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/messages", suspendingModel)
	model := httptest.NewServer(mux) // also the proxy, which refuses all other destinations
	t.Cleanup(model.Close)
	dir := t.TempDir()
	writeFile(t, dir+"/gate", "")
	writeFile(t, dir+"/answers", "")
	const boss = `read -r turn
case ${turn%%'"data"'*} in
*a2a_message*) printf '%s\n' "$turn" >>"$0/answers" ;;
*task_assigned*) echo '{"type":"call","id":"1","tool":"ask","args":{"to":"clerk","question":"How much paper is left?"}}'; read -r _ ;;
esac
echo '{"type":"done","reply":null}'`
	company := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
roles:
  - {handle: boss, placement: {node: b}, runner: {exec: [sh, -c, %q, %[2]q]}}
  - handle: clerk
    env: {HTTPS_PROXY: %[3]q, ANTHROPIC_BASE_URL: %[3]q, ANTHROPIC_API_KEY: made-up}
    runner: {agent: claude-code, prompt: Answer questions about the stock., timeout: 2m}
    sandbox: {command: [sh, -c, 'echo $JOB_ID >>"$0/launches"; while [ -e "$0/gate" ]; do sleep 0.1; done; echo 42 reams', %[2]q]}
`, boss, dir, model.URL))
	url, lease := externalBroker(t), []string{"--coordination-lease-ttl-seconds", "10"}
	a := startNode(t, fleetNode(t, "a", url, company, lease...)...)
	a.awaitHeld(0, 1, fleetLimit)
	b := startNode(t, fleetNode(t, "b", url, company, lease...)...)
	b.must(nil, "send", "boss")
	a.await(time.Minute, `msg=turn_completed .*seat=clerk`)
	a.Kill()
	b.await(fleetLimit, `msg=seat_attached .*seat=clerk`)
	os.Remove(dir + "/gate")
	startNode(t, a.Cmd.Args[1:]...) // it has the result

	j := b.jobEnd(strings.TrimSpace(read(t, dir+"/launches")))
	fleettest.Eventually(t, time.Minute, "the answer", func() bool { return read(t, dir+"/answers") != "" })
	b.must(nil, "send", "boss", "--type", "external_notification", "--wait") // any second answer would come first
	if got := read(t, dir+"/answers"); strings.Count(got, "\n") != 1 || !strings.Contains(got, "We have 42 reams.") {
		t.Errorf("after %s, boss got:\n%s", j.raw, got)
	}
	b.must(nil, "audit")
}
