package e2e_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const askerArg = "test-asker"

// asker is a program that knows nothing of crashes or caps. In each turn it asks its model six times, each time with all
// that it has read. It replies with that and its environment, also after an error.
func asker() {
	in := bufio.NewScanner(os.Stdin)
	call := func(name, args string) (value string) {
		fmt.Printf(`{"type":"call","id":"1","tool":%q,"args":%s}`+"\n", name, args)
		var result struct{ Value json.RawMessage }
		in.Scan()
		_ = json.Unmarshal(in.Bytes(), &result)

		return string(result.Value)
	}

	for in.Scan() {
		call("list_tools", "{}")
		read := call("step", `{"name":"began"}`)
		if read == "{}" {
			read = fmt.Sprintf(`{"value":%d}`, time.Now().UnixNano())
			call("step", `{"name":"began",`+read[1:])
		}
		for range 6 {
			body := fmt.Sprintf(`{"model":"m","messages":[{"role":"user","content":%q}]}`, read)
			r, _ := http.NewRequest(http.MethodPost, os.Getenv("OPENAI_BASE_URL")+"/chat/completions", strings.NewReader(body)) //nolint:noctx // the node ends it
			r.Header.Set("Authorization", "Bearer "+os.Getenv("OPENAI_API_KEY"))
			if answer, err := http.DefaultClient.Do(r); err == nil {
				text, _ := io.ReadAll(answer.Body)
				answer.Body.Close()
				read += string(text)
				if answer.StatusCode != http.StatusOK {
					call("remember", `{"text":"The model is out of order."}`)
				}
			}
		}

		reply, _ := json.Marshal(fmt.Sprint(read, os.Environ()))
		fmt.Printf(`{"type":"done","reply":%s}`+"\n", reply)
	}
}

// An askingSeat is a node whose seat dev runs asker. Each answer of its model has a number, and costs a dollar.
type askingSeat struct {
	proxiedSeat
	t        *testing.T
	model    string
	requests atomic.Int64
}

// newAskingSeat returns one whose model never answers the request with the number hangs.
func newAskingSeat(t *testing.T, hangs int64) *askingSeat {
	s := &askingSeat{t: t, proxiedSeat: proxiedSeat{dataDir: t.TempDir()}}
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer "+proxiedKey {
			t.Errorf("the model got the key %q", got)
		}
		_, _ = io.Copy(io.Discard, r.Body)
		n := s.requests.Add(1)
		if n == hangs {
			<-r.Context().Done()
		}
		fmt.Fprintf(w, `{"choices":[{"message":{"content":"answer %d."}}],"usage":{"prompt_tokens":1000,"completion_tokens":0}}`, n)
	}))
	t.Cleanup(model.Close)
	s.model = model.URL

	return s
}

func (s *askingSeat) company(dollars int, runner string) string {
	return fileOf(s.t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
roles: [{handle: dev, budget: {usd: {day: %d}}, price: {input: 1000, output: 0}, runner: {exec: [%q, %s], model_provider: openai, models: [m], %s}}]
`, dollars, os.Args[0], askerArg, runner))
}

// start gives the node the key in two variables, and does not isolate the program, which so inherits them.
func (s *askingSeat) start(company string) {
	s.t.Setenv("OPENAI_BASE_URL", s.model+"/v1")
	s.t.Setenv("OPENAI_API_KEY", proxiedKey)
	s.t.Setenv("COPY", proxiedKey)
	s.running = startProgram(s.t, os.Args[0], "run", "--data-dir", s.dataDir, "--api-listen", "127.0.0.1:0", "--company", company, "--confine-except", "dev")
	s.awaitHeld(0, 1, startLimit)
}

// expect checks which answers a mail's reply has.
func (s *askingSeat) expect(id string, numbers ...int) {
	s.t.Helper()
	reply := s.must(nil, "send", "dev", "--id", id, "--text", "go", "--wait", "-o", "json")
	for _, n := range numbers {
		if !strings.Contains(reply, fmt.Sprintf("answer %d.", n)) {
			s.t.Errorf("the reply to %s lacks answer %d: %s", id, n, reply)
		}
	}
	if last := int64(numbers[len(numbers)-1]); s.requests.Load() != last || strings.Contains(reply, proxiedKey) || s.stored(proxiedKey) {
		s.t.Errorf("the model had %d requests, want %d; or the program or the record has the key: %s", s.requests.Load(), last, reply)
	}
}

func TestAProgramPaysAgainOnlyForTheRequestThatWasCutOff(t *testing.T) {
	for _, runner := range []string{"", "keep_alive: 5m"} {
		t.Run(runner, func(t *testing.T) {
			s := newAskingSeat(t, 6)
			company := s.company(100, runner)
			s.start(company)
			s.must(nil, "send", "dev", "--id", "m", "--text", "go")
			fleettest.Eventually(t, time.Minute, "the sixth request has come", func() bool { return s.requests.Load() == 6 })
			s.Kill()

			s.start(company)
			s.expect("m", 1, 2, 3, 4, 5, 7)
			s.expect("other", 8, 9, 10, 11, 12, 13)
			fleettest.Eventually(t, time.Minute, "twelve answers are charged", func() bool { return s.usage("dev").Input == 12_000 })
			s.must(nil, "audit")
		})
	}
}

func TestACapStopsAProgramThatNeverCharges(t *testing.T) {
	s := newAskingSeat(t, 0)
	s.start(s.company(2, ""))
	s.must(nil, "send", "dev", "--id", "m", "--text", "go")
	fleettest.Eventually(t, time.Minute, "the attempt has ended", func() bool {
		return strings.Contains(s.must(nil, "turn", "ls", "dev", "-o", "json"), `"waiting"`)
	})
	if n := s.requests.Load(); n != 2 {
		t.Errorf("the model had %d requests under a cap of two", n)
	}
	if s.stored("The model is out of order.") {
		t.Error("the program has made a call after the refusal")
	}

	s.must(nil, "company", "apply", s.company(100, ""), "--reason", "test")
	s.expect("m", 1, 2, 3, 4, 5, 6)
}
