package e2e_test

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// fileReader answers with the content of its mail's file, and with what it finds of other turns' files in DATA. It
// does not quote the path, as agents do not. It hangs if the content says so.
const fileReader = `while read -r turn; do
	path=$(printf '%s' "$turn" | sed 's/"memory":.*//; s/.*"path":"\([^"]*\)".*/\1/')
	run=$(printf '%s' "$turn" | sed -n 's/.*\("run":"[^"]*",\).*/\1/p')
	text=$(eval cat $path)
	[ "$text" = hang ] && echo hanging >&2 && read -r never
	printf '{"type":"done",%s"reply":"%s in %s of %s"}\n' "$run" "$text" "${path##*/}" "$(find DATA -path '*/attachments-*' -type f 2>/dev/null | wc -l)"
	[ "$0" = kept ] || exit 0
done`

func placedFiles(dir string) (paths []string) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if strings.Contains(path, "/attachments-") {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func TestProgramsGetAttachments(t *testing.T) {
	t.Parallel()
	data := isolationtest.Dir(t) + "/data"
	script, _ := json.Marshal(strings.ReplaceAll(fileReader, "DATA", data))
	runners := map[string]string{"once": "exec: [sh, -c, %s]", "kept": "keep_alive: 5m, exec: [sh, -c, %s, kept]", "shared": "multiplex: true, keep_alive: 5m, exec: [sh, -c, %s, kept]"}
	isolations := map[string]string{"free": ""}
	if subprocess.CanUseBubblewrap() == nil {
		isolations["confined"] = "confine: bwrap, "
	}
	if subprocess.CanSwitch() == nil {
		isolations["user"] = `user: "54341", `
	}
	var handles, roles []string
	for kind, runner := range runners {
		for isolation, keys := range isolations {
			handles = append(handles, kind+"-"+isolation)
			roles = append(roles, fmt.Sprintf("handle: %s-%s, %sconcurrency: 2, memory: {scope: sender}, runner: {"+runner+"}", kind, isolation, keys, script))
		}
	}
	args := []string{"dev", "--data-dir", data, "--listen", "127.0.0.1:0", "--company", companyFile(t, "company.yaml", roles...)}
	node := startNode(t, args...)
	send := func(handle, from, content string, flags ...string) string {
		return node.must(nil, append([]string{"send", handle, "--from", from, "--attach", fileOf(t, `-n $(x); "ü".txt`, content)}, flags...)...)
	}
	for _, handle := range handles {
		for _, content := range []string{"first", "second"} {
			if got := send(handle, "web:ada", content, "--wait"); !regexp.MustCompile(content + ` in 1--n___x____ü_.txt of [01]"`).MatchString(got) {
				t.Errorf("%s answers %s", handle, got)
			}
		}
	}
	if left := placedFiles(data); left != nil {
		t.Errorf("the turns have left %q", left)
	}

	handle := "once-free"
	if isolations["confined"] != "" {
		handle = "once-confined"
	}
	send(handle, "web:ada", "hang")
	node.awaitStderr(handle, "hanging")
	if got := send(handle, "web:bob", "bob's", "--wait"); handle == "once-confined" && !strings.Contains(got, `of 1"`) {
		t.Errorf("beside another scope's turn, it answers %s", got)
	}
	node.Kill()
	left := placedFiles(data)
	node = startNode(t, args...)
	fleettest.Eventually(t, time.Minute, "the killed node's files are removed", func() bool { _, err := os.Stat(left[0]); return err != nil })
}

func TestSendRefusesFilesPastTheLimits(t *testing.T) {
	t.Parallel()
	node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", companyFile(t, "company.yaml", "handle: desk, runner: {echo: {}}"))
	largest := fileOf(t, "largest", strings.Repeat("x", attach.MaxBytes))
	for want, flags := range map[string][]string{
		"20 MiB at most":   {"--attach", fileOf(t, "large", strings.Repeat("x", attach.MaxBytes+1))},
		"10 files at most": strings.Fields(strings.Repeat("--attach x ", attach.MaxFiles+1)),
		"no such file":     {"--attach", largest + ".missing"},
		"is a directory":   {"--attach", t.TempDir()},
		"callback:NAME":    {"--reply-to", "shop"},
		"has no callback":  {"--reply-to", "callback:shop"},
		"no callback":      {"--reply-to", "callback:shop", "--attach", largest},
	} {
		if _, stderr, code := node.tenure(append([]string{"send", "desk"}, flags...)...); code == 0 || !strings.Contains(stderr, want) {
			t.Errorf("%.60q: exit code %d, %s", flags, code, stderr)
		}
	}
	node.must(nil, "send", "desk", "--attach", largest, "--wait")
}

func TestModelGetsAttachments(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var last string
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		w.Header().Set("Content-Type", "application/json")
		if last = string(body); len(body) > 100<<10 {
			http.Error(w, `{"error":{"code":"context_length_exceeded"}}`, http.StatusRequestEntityTooLarge)
			return
		}
		_, _ = io.WriteString(w, `{"choices":[{"message":{"role":"assistant","content":"seen"},"finish_reason":"stop"}]}`)
	}))
	defer model.Close()
	node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", fileOf(t, "company.yaml", `company: {name: Acme}
providers: {local: {api: openai-chat, url: "`+model.URL+`/v1"}}
roles: [{handle: desk, runner: {model: {provider: local, name: m, prompt: Help.}}}]
`))
	send := func(files ...string) string {
		args := []string{"send", "desk", "--conversation", "c", "--wait"}
		for i := 0; i < len(files); i += 2 {
			args = append(args, "--attach", fileOf(t, files[i], files[i+1]))
		}
		node.must(nil, args...)
		mu.Lock()
		defer mu.Unlock()
		return last
	}
	got := send("dent.jpg", "\x89PNG\r\n\x1a\npixels", "bill.pdf", "%PDF-1.4 pages", "list.csv", "wholesale", "a.zip", "PK\x03\x04\x00",
		"long.txt", strings.Repeat("word ", 100_000), "book.pdf", "%PDF-"+strings.Repeat("x", 1<<20))
	contents := []string{"data:image/png;base64,iVBORw0KGgpwaXhlbHM=", "data:application/pdf;base64,JVBERi0xLjQgcGFnZXM=", "wholesale", "word word"}
	for _, want := range append(contents, `a.zip\",\"left_out`, `book.pdf\",\"left_out`, "shortened", `\"type\":\"application/pdf\",\"bytes\":14}`) {
		if !strings.Contains(got, want) {
			t.Errorf("the request lacks %s", want)
		}
	}
	later := send()
	stored := node.must(nil, "event", "export")
	for _, content := range contents {
		if strings.Contains(later, content) || strings.Contains(stored, content) {
			t.Errorf("the history or the export has %s", content)
		}
	}
	if !strings.Contains(later, "bill.pdf") {
		t.Errorf("the history does not name the files: %s", later)
	}
}

// TestRealAgentsReadAttachments: they may read the path without further permissions.
func TestRealAgentsReadAttachments(t *testing.T) {
	needsAgents(t)
	for name, of := range realAgents {
		t.Run(name, func(t *testing.T) {
			model := httptest.NewServer(http.HandlerFunc(readingModel))
			defer model.Close()
			env, args := of(model.URL)
			node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", companyFile(t, "company.yaml",
				`handle: desk, env: {HOME: "`+t.TempDir()+`", HTTP_PROXY: "http://127.0.0.1:1", HTTPS_PROXY: "http://127.0.0.1:1", `+env+
					`}, runner: {agent: `+name+`, prompt: Read it., args: `+args+`, timeout: 2m}`))
			if got := node.must(nil, "send", "desk", "--attach", fileOf(t, "note.txt", "marmalade"), "--wait=3m"); !strings.Contains(got, "has marmalade") {
				t.Errorf("it answers %s", got)
			}
		})
	}
}

// readingModel has an agent read the attachment with its own tool, and says whether that worked.
func readingModel(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	body, _ := io.ReadAll(r.Body)
	path, text := string(regexp.MustCompile(`/[\w/.-]+/1-note\.txt`).Find(body)), ""
	if strings.Contains(string(body), "marmalade") {
		text = "It has marmalade."
	} else if _, result, called := strings.Cut(string(body), "call_read"); called || path == "" {
		text = fmt.Sprintf("I cannot read it: %.900s", result)
	}
	send, usage := streamed(w), object{"input_tokens": 1, "output_tokens": 1, "total_tokens": 2}
	if r.URL.Path == "/v1/responses" {
		item := object{"type": "message", "id": "msg_1", "role": "assistant", "content": []any{object{"type": "output_text", "text": text}}}
		if text == "" {
			item = object{"type": "function_call", "id": "fc_1", "call_id": "call_read", "name": "exec_command", "arguments": `{"cmd":"cat ` + path + `"}`}
		}
		send("response.created", object{"response": object{"id": "r"}})
		send("response.output_item.done", object{"output_index": 0, "item": item})
		send("response.completed", object{"response": object{"id": "r", "usage": usage}})
		return
	}
	start, delta, reason := object{"type": "text", "text": ""}, object{"type": "text_delta", "text": text}, "end_turn"
	if text == "" {
		start = object{"type": "tool_use", "id": "call_read", "name": "Read", "input": object{}}
		delta, reason = object{"type": "input_json_delta", "partial_json": `{"file_path":"` + path + `"}`}, "tool_use"
	}
	send("message_start", object{"message": object{"id": "msg_1", "type": "message", "role": "assistant", "model": "m", "content": []any{}, "usage": usage}})
	send("content_block_start", object{"index": 0, "content_block": start})
	send("content_block_delta", object{"index": 0, "delta": delta})
	send("content_block_stop", object{"index": 0})
	send("message_delta", object{"delta": object{"stop_reason": reason}, "usage": usage})
	send("message_stop", object{})
}
