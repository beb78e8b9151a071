package e2e_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// triggerSecret is the value of the secret "hook". It suits every kind of proof.
const triggerSecret = "whsec_c2VjcmV0IG9mIGEgdGVzdA=="

const triggerCompany = `company: {name: Acme, timezone: Europe/Berlin}
hooks:
  github: {to: support, verify: github, secret: hook}
  standard: {to: support, verify: standard, secret: hook}
  bearer: {to: support, verify: bearer, secret: hook}
roles:
  - handle: support
    runner: {echo: {}}
    schedules: [{name: leap, cron: "0 9 29 2 *", data: {text: Leap.}}]
`

// hookFlags open the hooks listener, and give the node its secret.
func hookFlags(t *testing.T) []string {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "hook"), []byte(triggerSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"--hooks-listen", "127.0.0.1:0", "--secrets-dir", dir}
}

func (p *running) hooksAddr() string {
	return regexp.MustCompile(`addr=(\S+)`).FindStringSubmatch(p.await(startLimit, "msg=hooks_listening"))[1]
}

// expectHook sends a request to the hooks listener.
func (p *running) expectHook(status int, line, body string, h http.Header) {
	p.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	r, _ := http.NewRequest(method, "http://"+p.hooksAddr()+path, strings.NewReader(body))
	r.Header, r.Host, r.Close = h, "hooks.example.com", true
	resp, err := new(http.Transport).RoundTrip(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != status {
		p.t.Fatalf("%s %v: %d %s, want %d", line, h, resp.StatusCode, text, status)
	}
}

// TestHooksListener: 500 uploads that stall cost no lease and block no delivery, and are cut off. No API path answers.
func TestHooksListener(t *testing.T) {
	t.Parallel()
	p := startNode(t, append([]string{"dev", "--ephemeral", "--listen", "127.0.0.1:0", "--lease-ttl-seconds", "9", "--company", fileOf(t, "company.yaml", triggerCompany)}, hookFlags(t)...)...)
	p.awaitReady()
	var slow net.Conn
	for range 500 {
		var err error
		if slow, err = net.Dial("tcp", p.hooksAddr()); err != nil {
			t.Fatal(err)
		}
		defer slow.Close()
		fmt.Fprint(slow, "POST /hooks/github HTTP/1.1\r\nHost: h\r\nContent-Length: 20000000\r\n\r\n{")
	}
	p.expectHook(202, "POST /hooks/bearer", `"`+strings.Repeat("x", 100<<10)+`"`, http.Header{"Authorization": {"Bearer " + triggerSecret}, "Idempotency-Key": {"k"}})
	api := fleettest.Client(t, p.url)
	for line, status := range map[string]int{
		"GET /ready": 200, "GET /": 200, "POST /hooks/bearer": 401, "GET /hooks/bearer": 405, "POST /slack/support": 404, "POST /hooks/../graphql": 404,
		"GET /index.html": 404, "POST /graphql": 404, "GET /health": 404, "GET /metrics": 404, "GET /events": 404, "POST /seats/support/mail": 404,
	} {
		p.expectHook(status, line, "", http.Header{"Authorization": {"Bearer " + api.Token}})
	}
	large, err := net.Dial("tcp", p.hooksAddr())
	if err != nil {
		t.Fatal(err)
	}
	defer large.Close()
	_, err = fmt.Fprintf(large, "POST /hooks/github HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\n%s", 25<<20+1, make([]byte, 25<<20+1))
	if response, _ := io.ReadAll(large); err != nil || !strings.HasPrefix(string(response), "HTTP/1.1 413") {
		t.Errorf("a sender that writes before it reads got %q, %v", response, err)
	}
	io.Copy(io.Discard, slow) // until the node closes it, which takes longer than a TTL
	p.await(startLimit, "msg=turn_completed .*event=hook:bearer:k")
	if out := p.must(nil, "send", "support", "--wait", "-o", "jsonl"); !strings.Contains(out, `"epoch":"1"`) {
		t.Errorf("the seat lost its lease: %s", out)
	}
	if _, metrics, err := api.Get(t.Context(), "/metrics"); !strings.Contains(string(metrics), `tenure_hook_requests_total{hook="bearer",status="202"} 1`) {
		t.Errorf("the delivery was not counted (%v)", err)
	}
}

func TestTriggerCommands(t *testing.T) {
	t.Parallel()
	// The agent asks a person, then a seat, then replies.
	agent := fileOf(t, "agent.sh", `read -r turn
case "$turn" in *a2a_message*) ;; *job_finished*) to=support ;; *) to=ada ;; esac
[ "$to" ] && echo '{"type":"call","id":"1","tool":"ask","args":{"to":"'$to'","question":"Well?"}}' && read -r result
echo '{"type":"done","reply":"'${to:-final}'"}'`)
	file := fileOf(t, "company.yaml", triggerCompany+"  - {handle: ada, kind: human}\n  - {handle: asker, runner: {exec: [sh, "+agent+"]}}\n")
	p := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--company", file)
	job := regexp.MustCompile(`job-[\w-]+`).FindString(p.must(nil, "send", "asker", "--id", "m", "--wait"))
	for _, c := range []struct {
		code       int
		args, want string
	}{
		{0, "schedule next FILE support leap --from 2027-01-01T00:00:00Z --count 2 -o jsonl", `^{"due":"2028-02-29T08:00:00Z"}\n{"due":"2032-02-29T08:00:00Z"}\n$`},
		{1, "schedule next FILE support lep", "did you mean leap"},
		{2, "schedule next FILE support leap --count 0", "--count"},
		{0, "schedule run support leap --wait", `Leap\.`},
		{1, "schedule run support lep", "no schedule"},
		{0, "schedule ls -o jsonl", `^{"handle":"support","name":"leap","next":"\d+-02-29T08:00:00Z","lastDue":null,"lastOutcome":null}\n$`},
		{0, "slack manifest support --url https://hooks.example.com/", `"request_url": "https://hooks.example.com/slack/support"`},
		{2, "slack manifest support", "--url"},
		{2, "send asker --follow", "add --wait"},
		{4, "send asker --id m --wait=100ms --follow", "waits for a job"},
		{0, "seat pause support --reason test", ""},
		{0, "job answer JOB yes", ""},
		{4, "job wait JOB --timeout 1s", ""},
		{0, "seat resume support --reason test", ""},
		{0, "job wait JOB -o jsonl", `"reply":"final"`},
		{0, "send asker --id m --wait --follow", `"final"`},
	} {
		out, errs, code := p.tenure(strings.Fields(strings.NewReplacer("FILE", file, "JOB", job).Replace(c.args))...)
		if code != c.code || !regexp.MustCompile(c.want).MatchString(out+errs) {
			t.Errorf("%s: exit %d, %s%s", c.args, code, out, errs)
		}
	}
}
