package e2e_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const noterArg = "test-noter"

// noter is a program whose requests have all that it has read: its turn, its tools, a value of its own, and a call's result and
// error. The variable CHANGE names what it does differently.
func noter() {
	in := bufio.NewScanner(os.Stdin)
	in.Buffer(nil, 1<<20)
	var read []any
	changed := func(what string) string {
		if os.Getenv("CHANGE") == what {
			return "changed"
		}
		return "usual"
	}
	next := func() (line map[string]any) {
		in.Scan()
		_ = json.Unmarshal(in.Bytes(), &line)
		return line
	}
	call := func(name, args string) map[string]any {
		fmt.Fprintf(os.Stdout, `{"type":"call","id":"1","tool":%q,"args":%s}`+"\n", name, args)
		return next()
	}
	ask := func(words string) {
		messages, _ := json.Marshal(read)
		body := fmt.Sprintf(`{"model":"m","messages":[{"role":"user","content":%q},{"role":"user","content":%q}]}`, messages, words)
		r, _ := http.NewRequest(http.MethodPost, os.Getenv("OPENAI_BASE_URL")+"/chat/completions", strings.NewReader(body))
		r.Header.Set("Authorization", "Bearer "+os.Getenv("OPENAI_API_KEY"))
		if answer, err := http.DefaultClient.Do(r); err == nil {
			text, _ := io.ReadAll(answer.Body)
			answer.Body.Close()
			read = append(read, string(text))
		}
	}

	in.Scan()
	turn := regexp.MustCompile(`"(attempt|epoch)":\d+|,"before":.*]`).ReplaceAllString(in.Text(), "") // as it is spelled, like turn.prompt
	began, _ := call("step", `{"name":"began"}`)["value"].(map[string]any)
	if len(began) == 0 {
		began = map[string]any{"value": time.Now().String()}
		call("step", fmt.Sprintf(`{"name":"began","value":%q}`, began["value"]))
	}
	read = append(read, turn, began, call("list_tools", "{}"))

	ask("first")
	read = append(read, call("remember", `{"text":"`+changed("call")+` <note>"}`), call("no_such_tool", "{}"))
	ask(changed("prompt") + " words")
	if changed("end") == "usual" {
		ask("last")
	}
	fmt.Fprintf(os.Stdout, `{"type":"done","reply":{"text":"%s reply"}}`+"\n", changed("reply"))
}

// The turn is killed once, so its case has steps of two attempts. The node has stopped by the time it is played.
func TestAProgramIsTestedAgainstItsRecord(t *testing.T) {
	s := newAskingSeat(t, 3)
	company := func(keys string) string {
		return fileOf(t, "company.yaml", fmt.Sprintf("company: {name: Acme}\nroles: [{handle: dev, runner: {exec: [%q, %s], model_provider: openai}, %s}]\n", os.Args[0], noterArg, keys))
	}
	s.start(company(""))
	send := []string{"send", "dev", "--id", "m", "--data", `{"text":"é \u00e9 <b> \u003c \/"}`}
	s.must(nil, send...)
	fleettest.Eventually(t, time.Minute, "the third request has come", func() bool { return s.requests.Load() == 3 })
	s.Kill()
	s.start(company(""))
	s.must(nil, append(send, "--wait")...)

	shown := s.must(nil, "turn", "show", "dev", "m")
	for _, want := range []string{"name      │ began", "tools     │ ", "now       │ 20"} {
		if !strings.Contains(shown, want) || strings.Contains(shown, "input_schema") {
			t.Errorf("turn show lacks %q, or has the tools' schemas:\n%s", want, shown)
		}
	}
	if shown += s.must(nil, "turn", "show", "dev", "m", "--full", "-o", "json"); strings.Contains(shown, "choices") {
		t.Errorf("turn show has a whole answer:\n%s", shown)
	}
	doc, warning, code := s.tenure("turn", "show", "dev", "m", "-o", "case")
	if code != 0 || !strings.Contains(warning, "a customer's words") {
		t.Fatalf("exit %d: %s", code, warning)
	}
	s.Kill()

	t.Setenv("OPENAI_API_KEY", "")
	file := fileOf(t, "cases.yaml", doc)
	for change, want := range map[string][]string{
		"none":   {"passed 2 of 2 times"},
		"prompt": {"differs from request 2 in line", `sent last: {`, "changed words"},
		"call":   {"differ from the call of remember in line", `recorded: {"text":"usual <note>"}`, `now:      {"text":"changed <note>"}`},
		"end":    {"left 1 step unused; the first is request 3"},
		"reply":  {"the reply differs", "changed reply"},
	} {
		draft := company(`secrets: {UNSET: NOT_SET_HERE}, env: {CHANGE: ` + change + `, TOKEN: "${secret:UNSET}"}`)
		var out strings.Builder
		code := cli.Run(t.Context(), []string{"rehearse", "dev", "--company", draft, "--cases", file, "--repeat", "2"}, strings.NewReader(""), &out, &out)
		t.Log(&out)
		for _, text := range want {
			if !strings.Contains(out.String(), text) || (code == 0) != (change == "none") {
				t.Errorf("%s: exit %d, want %q in:\n%s", change, code, text, &out)
			}
		}
	}
	if n := s.requests.Load(); n != 4 {
		t.Errorf("the model had %d requests, want only the turn's four", n)
	}
}
