package containers_test

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

const (
	// Addresses that the tests give their own network, which test/interop/containers/isolate has made.
	machine  = "10.99.0.1"
	stranger = "203.0.113.1"
	customer = "203.0.113.2"

	site     = "tenure.localhost" // Caddy signs such a name itself
	modelKey = "the-key-of-the-model"

	limit = 5 * time.Minute // of each wait
	pause = 500 * time.Millisecond
)

// workDir skips the test unless test/interop/containers/run started it. It returns a new folder on the disk of the images.
func workDir(t *testing.T) string {
	t.Helper()
	root := os.Getenv("TENURE_CONTAINERS")
	if root == "" {
		t.Skip("needs root, podman and Kubernetes: make interop ONLY=containers")
	}
	for _, address := range []string{machine, stranger, customer} {
		run(t, "ip", "address", "replace", address+"/32", "dev", "lo")
	}
	dir := filepath.Join(root, "work", t.Name()) // it stays until the next run, with the logs
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// try runs a command and returns its stdout. It also works in a cleanup.
func try(t *testing.T, command ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 2*limit)
	defer cancel()
	out, err := launcher.Output(exec.CommandContext(ctx, command[0], command[1:]...))
	return strings.TrimSpace(out), err
}

// run is try for a command that must succeed.
func run(t *testing.T, command ...string) string {
	t.Helper()
	out, err := try(t, command...)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return out
}

// expect runs a command that must print the text.
func expect(t *testing.T, text string, command ...string) {
	t.Helper()
	if out := run(t, command...); !strings.Contains(out, text) {
		t.Errorf("%v does not print %q:\n%s", command, text, out)
	}
}

func write(t *testing.T, path, text string, mode os.FileMode) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

// startModel starts a model that needs modelKey and repeats the customer's words. It returns a company whose seat
// support uses that model, with the key in the secret model-key.
func startModel(t *testing.T) (model *modeltest.Server, company string) {
	t.Helper()
	model = modeltest.New(llm.ChatCompletions, func(r modeltest.Request) modeltest.Answer {
		return modeltest.Answer{Text: "You wrote: " + r.Last().Content}
	})
	model.Key = modelKey
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", machine+":0")
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: model}}
	server.Start()
	t.Cleanup(server.Close)
	return model, `company: {name: Café} # "quotes", a backslash \ and {{ braces }} arrive unchanged
providers:
  local: {api: openai-chat, url: ` + server.URL + `/v1, key: model-key}
roles:
  - handle: support
    runner: {model: {provider: local, name: small, style: chat, prompt: Answer briefly.}}
    concurrency: 10
    memory: {scope: conversation}
    budget: {turns: {day: 100000}}
    web: {origins: [https://www.shop.example]}
`
}

// A visitor uses the web chat of support, from an address of her own.
type visitor struct {
	client    *http.Client
	base      string
	token     string
	key       string // the Idempotency-Key; "" for a new one each time
	forwarded string // what she claims in X-Forwarded-For
}

// newVisitor returns a visitor whose requests for base go to the address at.
func newVisitor(t *testing.T, from, base, at string) *visitor {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, // each proxy signs its own certificate
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, network, at)
		},
	}
	t.Cleanup(transport.CloseIdleConnections)
	return &visitor{client: &http.Client{Transport: transport, Timeout: time.Minute}, base: base}
}

// request fails for a status from 400 up. Otherwise the caller closes the body.
func (v *visitor) request(t *testing.T, method, path, body string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(t.Context(), method, v.base+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", cmp.Or(v.key, rand.Text()))
	if v.token != "" {
		req.Header.Set("Authorization", "Bearer "+v.token)
	}
	if v.forwarded != "" {
		req.Header.Set("X-Forwarded-For", v.forwarded)
	}
	resp, err := v.client.Do(req)
	if err == nil && resp.StatusCode >= http.StatusBadRequest {
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		return nil, fmt.Errorf("%s: status %d: %s", path, resp.StatusCode, text)
	}
	return resp, err
}

// call is request for a whole answer.
func (v *visitor) call(t *testing.T, method, path, body string) ([]byte, error) {
	resp, err := v.request(t, method, path, body)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// serves returns nil once the chat and the API both answer.
func (v *visitor) serves(t *testing.T) error {
	if _, err := v.call(t, "GET", "/ready", ""); err != nil {
		return err
	}
	_, err := v.call(t, "GET", "/chat/support/settings", "")
	return err
}

// chat writes a message, and waits for the model's reply to it.
func (v *visitor) chat(t *testing.T, text string) {
	t.Helper()
	if v.token == "" {
		var issued struct{ Token string }
		answer, err := v.call(t, "POST", "/chat/support/visitor", "")
		if err != nil || json.Unmarshal(answer, &issued) != nil {
			t.Fatalf("a visitor's token: %s, %v", answer, err)
		}
		v.token = issued.Token
	}
	if _, err := v.call(t, "POST", "/chat/support/messages", fmt.Sprintf(`{"text":%q}`, text)); err != nil {
		t.Fatal(err)
	}
	v.read(t, text)
}

// read waits until the visitor's transcript has the model's reply to a message.
func (v *visitor) read(t *testing.T, text string) {
	t.Helper()
	resp, err := v.request(t, "POST", "/chat/support/events", "")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		var message struct{ From, Text string }
		err := json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data:")), &message)
		if err == nil && message.From == "agent" && strings.Contains(message.Text, text) {
			return
		}
	}
	t.Fatalf("no reply to %q: %v", text, lines.Err())
}

// checkOwnLimits proves that the nodes behind a proxy know each visitor's address: a stranger uses up her own requests,
// although she claims to be the customer, and none of the customer's.
func checkOwnLimits(t *testing.T, greedy, patient *visitor) {
	t.Helper()
	const path = "/chat/support/settings"
	greedy.forwarded = customer
	for sent, refused := 0, 0; refused < 30; sent++ {
		if _, err := greedy.call(t, "GET", path, ""); err != nil && strings.Contains(err.Error(), "status 429") {
			refused++
		} else if sent > 5000 {
			t.Fatalf("a stranger is not limited: %v", err)
		}
	}
	for range 40 {
		if _, err := patient.call(t, "GET", path, ""); err != nil {
			t.Fatalf("the customer shares the stranger's limit: %v", err)
		}
	}
}
