package e2e_test

import (
	"bufio"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strconv"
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
		fmt.Fprintf(os.Stdout, `{"type":"call","id":"1","tool":%q,"args":%s}`+"\n", name, args)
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
		began := time.Now()
		times, _ := strconv.Atoi(os.Getenv("ASKS"))
		padding, _ := strconv.Atoi(os.Getenv("PADDING"))
		for range cmp.Or(times, 6) {
			body := fmt.Sprintf(`{"model":"m","messages":[{"role":"user","content":%q}]}`, strings.Repeat("a", padding)+read)
			r, _ := http.NewRequest(http.MethodPost, os.Getenv("OPENAI_BASE_URL")+"/chat/completions", strings.NewReader(body))
			r.Header.Set("Authorization", "Bearer "+os.Getenv("OPENAI_API_KEY"))
			if answer, err := http.DefaultClient.Do(r); err == nil {
				text, _ := io.ReadAll(answer.Body)
				answer.Body.Close()
				read += string(text)
				if answer.StatusCode != http.StatusOK {
					call("remember", `{"text":"The model is out of order."}`)
					if call("step", `{"name":"apology"}`) == "{}" {
						call("step", `{"name":"apology","value":"The model is out of order."}`)
					}
				}
			}
		}

		if times > 0 {
			read = fmt.Sprintf("took %d ", time.Since(began))
		}
		reply, _ := json.Marshal(fmt.Sprint(read, os.Environ()))
		fmt.Fprintf(os.Stdout, `{"type":"done","reply":%s}`+"\n", reply)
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
	var outcome []string
	fleettest.Eventually(t, time.Minute, "the attempt has ended", func() bool {
		outcome = regexp.MustCompile(`"outcome": ?"(\w+)"`).FindStringSubmatch(s.must(nil, "turn", "ls", "dev", "-o", "json"))
		return outcome != nil
	})
	if n := s.requests.Load(); n != 2 || outcome[1] != "waiting" {
		t.Fatalf("the attempt is %s after %d requests under a cap of two", outcome[1], n)
	}
	if s.stored("The model is out of order.") {
		t.Error("the program has made a call after the refusal")
	}

	s.must(nil, "company", "apply", s.company(100, ""), "--reason", "test")
	s.expect("m", 1, 2, 3, 4, 5, 6)
}

func TestAProgramWithTheProvidersKeyInItsRoleDoesNotStart(t *testing.T) {
	t.Setenv("OPENAI_BASE_URL", "http://127.0.0.1:1/v1")
	t.Setenv("OPENAI_API_KEY", proxiedKey)
	company := companyFile(t, "company.yaml", "handle: dev, env: {COPY: "+proxiedKey+"}, runner: {exec: [sh], model_provider: openai}")
	node := startProgram(t, os.Args[0], "run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", company)
	const refusal = "COPY would give the program a secret of the provider openai"
	node.await(startLimit, refusal+"|msg=seat_attached")
	if node.Log.Count(refusal) == 0 {
		t.Error("the node has taken the seat")
	}
}

var journalDelay = flag.Bool("journal-delay", false, "measure what the journal adds to a request, and how long a replay takes")

// TestJournalDelay prints the figures of docs/benchmarks.md. The model answers at once, so nothing hides the wait for the record.
func TestJournalDelay(t *testing.T) {
	if !*journalDelay {
		t.Skip("it only measures; see -journal-delay")
	}

	const requests = 200
	for _, padding := range []string{"1000", "100000"} {
		t.Setenv("ASKS", strconv.Itoa(requests))
		t.Setenv("PADDING", padding)
		run := func(runner string, hangs int64) time.Duration {
			s := newAskingSeat(t, hangs)
			company := s.company(1000, runner)
			s.start(company)
			if hangs > 0 {
				s.must(nil, "send", "dev", "--id", "m", "--text", "go")
				fleettest.Eventually(t, time.Minute, "the last request has come", func() bool { return s.requests.Load() == hangs })
				s.Kill()
				s.start(company)
			}
			defer s.Kill()

			reply := s.must(nil, "send", "dev", "--id", "m", "--text", "go", "--wait")
			took, err := strconv.Atoi(regexp.MustCompile(`took (\d+)`).FindStringSubmatch(reply)[1])
			if err != nil {
				t.Fatal(err)
			}

			return time.Duration(took)
		}

		without, with := run("journal: false", 0), run("", 0)
		t.Logf("%s bytes: a request takes %s without the journal, and %s with it; %d steps are replayed in %s", padding, without/requests, with/requests, requests, run("", requests))
	}
}
