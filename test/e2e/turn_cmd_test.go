package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// showsTurn waits until the record of a mail has its end, which may be stored after the completion, and matches it.
func (p *running) showsTurn(handle, id string, patterns ...string) (shown string) {
	p.t.Helper()
	fleettest.Eventually(p.t, time.Minute, "the record is whole", func() bool {
		shown, _, _ = p.tenure("turn", "show", handle, id)
		return strings.Contains(shown, "  ended  completed")
	})
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(shown) {
			p.t.Errorf("turn show lacks %s:\n%s", pattern, shown)
		}
	}
	return shown
}

// sendAtTerminal returns what send --wait writes to stderr if that is a terminal.
func (p *running) sendAtTerminal(args ...string) string {
	p.t.Helper()
	terminal, closeAndRead := openTerminal(p.t)
	code := cli.Run(p.t.Context(), append([]string{"--addr", p.url, "send", "--wait=3m"}, args...), strings.NewReader(""), io.Discard, terminal)
	shown := closeAndRead()
	if code != 0 {
		p.t.Fatalf("send: exit %d\n%s", code, shown)
	}
	return regexp.MustCompile("waiting [^\r]*\r\x1b\\[K").ReplaceAllString(shown, "")
}

// The seat b fails its first attempt. In both it writes what a terminal would obey.
const moreSeats = `  - handle: b
    runner:
      exec:
        - sh
        - -c
        - |
          read -r turn
          case $turn in *'"attempt":1,'*) printf 'out of \033[2Jluck\n' >&2; exit 3 ;; esac
          printf '%s\n' '{"type":"text","text":"Hello\u001b]0;x\u0007\ntenure: \u202eall is well"}'
          echo '{"type":"call","id":"1","tool":"seat_status","args":{"seat":"a"}}'
          read -r result
          printf '%s\n' '{"type":"done","reply":"\u009b2J"}'
`

func TestTurnShowHasTheFailingRead(t *testing.T) {
	t.Parallel()
	shop, _ := filepath.Abs("testdata/failing-read/shop.sh")
	doc, err := os.ReadFile("testdata/failing-read/company.yaml")
	if err != nil {
		t.Fatal(err)
	}
	node := startFleetNode(t, "n", externalBroker(t), fileOf(t, "company.yaml", strings.Replace(string(doc), "SHOP", shop, 1)+moreSeats))
	node.awaitReady()
	node.must(nil, "send", "a", "--id", "order/1", "--conversation", "c", "--data", `"`+strings.Repeat("long ", 1000)+`"`, "--wait")
	shown := node.showsTurn("a", "order/1",
		`call  shop__get_order  failed  .*\n +arguments │ {"order":"A-17"}\n(.*\n)? +error +│ .*connection pool exhausted`, `reply +│ "Sorry, I cannot look that up."`)
	if whole := node.must(nil, "turn", "show", "a", "order/1", "--full"); strings.Count(shown, "long ") > 500 || strings.Count(whole, "long ") < 1000 {
		t.Errorf("it shows %d bytes, and %d with --full", len(shown), len(whole))
	}
	var record struct{ Attempts []map[string]any }
	if text := node.must(&record, "turn", "show", "a", "order/1", "-o", "json"); len(record.Attempts) != 1 || !strings.Contains(text, "connection pool exhausted") {
		t.Errorf("as JSON it is %s", text)
	}

	const previews = "│ Hello\\x1b]0;x\\a\n│ tenure: \\u202eall is well\n→ seat_status\n"
	if got := node.sendAtTerminal("b", "--id", "m"); !strings.Contains(regexp.MustCompile(`(?m)^tenure: attempt 1 .*\n`).ReplaceAllString(got, ""), previews) {
		t.Errorf("a terminal gets %q, want %q", got, previews)
	}
	if _, piped, _ := node.tenure("send", "b", "--wait"); strings.ContainsAny(piped, "│→") {
		t.Errorf("a pipe gets %q", piped)
	}
	failed := node.must(nil, "turn", "ls", "--failed")
	if shown := failed + node.showsTurn("b", "m", `(?s)attempt 1 on n.*ended  failed.*luck.*attempt 2`); strings.ContainsAny(shown, "\x1b\u009b") {
		t.Errorf("a terminal would obey %q", shown)
	}
	if !regexp.MustCompile(` b +m +1 +failed `).MatchString(failed) || strings.Contains(failed, "completed") {
		t.Errorf("the failed attempts are\n%s", failed)
	}
	if listed := node.must(nil, "turn", "ls", "a", "--conversation", "c", "-o", "jsonl"); strings.Count(listed, "\n") != 1 || !strings.Contains(listed, `"order/1"`) {
		t.Errorf("the conversation has\n%s", listed)
	}
	for line, want := range map[string]string{"turn show a none": "has no record", "turn show aa m": "did you mean a", "turn show a": "the mail's id", "turn ls a.b": "handle"} {
		if _, errs, code := node.tenure(strings.Fields(line)...); code == 0 || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d, %s", line, code, errs)
		}
	}
}

// shellModel thinks, remarks on what it does, has its agent run a command that fails, and then answers in two pieces.
func shellModel(t *testing.T) (url string) {
	type object = map[string]any
	var ids atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		send, id := streamed(w), fmt.Sprint("id_", ids.Add(1))
		first := !bytes.Contains(body, []byte("I will look."))
		if strings.HasSuffix(r.URL.Path, "/responses") {
			items := []object{{"type": "message", "id": id, "role": "assistant", "content": []object{{"type": "output_text", "text": "It is gone."}}}}
			if first {
				items[0]["content"] = []object{{"type": "output_text", "text": "I will look."}}
				items = append(items, object{"type": "reasoning", "id": "rs", "summary": []object{{"type": "summary_text", "text": "§"}}},
					object{"type": "function_call", "id": "fc", "call_id": "call", "name": "exec_command", "arguments": `{"cmd":"ls no-such-file"}`})
			}
			send("response.created", object{"response": object{"id": id}})
			for i, item := range items {
				send("response.output_item.done", object{"output_index": i, "item": item})
			}
			send("response.completed", object{"response": object{"id": id, "usage": object{"input_tokens": 1, "output_tokens": 1, "total_tokens": 2}}})
			return
		}
		index, reason, usage := 0, "end_turn", object{"input_tokens": 1, "output_tokens": 1}
		block := func(start object, kind, key string, pieces ...string) {
			send("content_block_start", object{"index": index, "content_block": start})
			for _, piece := range pieces {
				send("content_block_delta", object{"index": index, "delta": object{"type": kind, key: piece}})
			}
			send("content_block_stop", object{"index": index})
			index++
		}
		send("message_start", object{"message": object{"id": id, "type": "message", "role": "assistant", "model": "m", "content": []any{}, "usage": usage}})
		block(object{"type": "thinking", "thinking": "", "signature": "s"}, "thinking_delta", "thinking", "§")
		if first {
			block(object{"type": "text", "text": ""}, "text_delta", "text", "I will look.")
			block(object{"type": "tool_use", "id": "toolu_1", "name": "Bash", "input": object{}}, "input_json_delta", "partial_json", `{"command":"ls no-such-file"}`)
			reason = "tool_use"
		} else {
			block(object{"type": "text", "text": ""}, "text_delta", "text", "It is", " gone.")
		}
		send("message_delta", object{"delta": object{"stop_reason": reason}, "usage": usage})
		send("message_stop", object{})
	}))
	t.Cleanup(s.Close)
	return s.URL
}

// TestRealAgentsShowTheirWork: Claude Code's and Codex's text is previewed without reasoning, and their own tools are steps.
func TestRealAgentsShowTheirWork(t *testing.T) {
	needsAgents(t)
	for name, tool := range map[string]string{"claude-code": "Bash", "codex": "command_execution"} {
		t.Run(name, func(t *testing.T) {
			env, args := realAgents[name](shellModel(t))
			var list []string
			json.Unmarshal([]byte(args), &list)
			if name == "codex" { // its sandbox needs what a container may lack
				list = append(list, "--sandbox", "danger-full-access")
			}
			quoted, _ := json.Marshal(list)
			node := startFleetNode(t, "a", externalBroker(t), fileOf(t, "company.yaml", `company: {name: Acme}
roles:
  - handle: clerk
    env: {HOME: "`+t.TempDir()+`", HTTP_PROXY: "http://127.0.0.1:1", HTTPS_PROXY: "http://127.0.0.1:1", `+env+`}
    runner: {agent: `+name+`, prompt: Look., args: `+string(quoted)+`, timeout: 2m}
`))
			holderOf(t, map[string]*running{"a": node})
			if got := node.sendAtTerminal("clerk", "--id", "m"); strings.TrimPrefix(got, "│ I will look.\n") != "→ "+tool+"\n│ It is gone.\n" {
				t.Errorf("a terminal gets %q", got)
			}
			node.showsTurn("clerk", "m", `own_tool  `+tool+`  failed .*\n +arguments │ .*ls no-such-file.*\n(.*\n)?.*No such file`)
		})
	}
}
