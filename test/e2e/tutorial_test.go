package e2e_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	tutorialPage = "../../docs/tutorial.md"
	goLivePage   = "../../docs/howto/go-live.md"
)

// TestTutorial follows the tutorial without a checkout, with a scripted model at Ollama's place. What the page quotes
// is written into the chat.
func TestTutorial(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts three nodes")
	}
	t.Parallel()
	ollama := httptest.NewServer(modeltest.New(llm.ChatCompletions, tutorialModel))
	t.Cleanup(ollama.Close)
	page := strings.ReplaceAll(read(t, tutorialPage), "http://127.0.0.1:11434", ollama.URL)
	blocks, _ := docsBlocks(page)

	r := newDocsRun(t)
	if err := os.RemoveAll(filepath.Join(r.dir, "examples")); err != nil {
		t.Fatal(err)
	}
	r.stubOllama()
	chat := tutorialChat{t: t}
	for i, line := range strings.Split(page, "\n") {
		if text, quoted := strings.CutPrefix(line, "> "); quoted {
			if chat.write(r, text); strings.Contains(text, "refund") {
				r.bash(i+1, "until tenure job ls | grep WAITING; do sleep 0.2; done") // nobody types that fast
			}
		}
		if len(blocks) == 0 || blocks[0].line != i+1 {
			continue
		}
		if strings.Contains(blocks[0].output, "LAPSED") {
			// If the killed server fed node-1's view, that stays behind until heartbeats are missed
			// (docs/design/event-log.md).
			r.bash(i+1, "until tenure seat show support | grep 'node-3:.* LAPSED'; do sleep 0.2; done")
		}
		if r.follow(blocks[0]); strings.Contains(blocks[0].text, "job approve") {
			chat.await()
		}
		blocks = blocks[1:]
	}
	r.bash(0, `tenure job approve "$(tenure job ls | grep -o '^job-[^ ]*')"`) // the request of the script
	chat.await()

	const wait = "I am waiting for a person before I can continue."
	if want := []string{"Posters.", wait, "It is refunded.", wait, "Your order is refunded."}; !slices.Equal(chat.read, want) {
		t.Errorf("the chat shows %q, want %q", chat.read, want)
	}
}

// stubOllama lets "ollama pull" succeed without a download.
func (r *docsRun) stubOllama() {
	r.t.Helper()
	if err := os.WriteFile(filepath.Join(r.dir, "bin", "ollama"), []byte("#!/bin/sh\n"), 0o700); err != nil {
		r.t.Fatal(err)
	}
}

func tutorialModel(r modeltest.Request) modeltest.Answer {
	// A node may get the next message before it has the revision with the script.
	done := slices.ContainsFunc(r.Messages, func(m llm.ChatMessage) bool { return m.Content == "It is refunded." })
	switch last := r.Last().Content; {
	case len(r.Tools) == 1 && r.Tools[0] != "shop__refund": // provider check
		return modeltest.Answer{Calls: []modeltest.Call{{Name: r.Tools[0]}}}
	case !slices.Contains(r.Tools, "shop__refund"):
		return modeltest.Answer{Text: "Nothing to learn."}
	case !done && strings.Contains(last, "Order A-17 is refunded."):
		return modeltest.Answer{Text: "It is refunded."}
	case strings.Contains(last, "Please refund it."):
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__refund", Args: `{"order":"A-17"}`}}}
	}
	return modeltest.Answer{Text: "Posters."}
}

// followGoLive follows the page that comes after the tutorial, with a scripted model in place of Ollama and the shop's
// API on a free port.
func (r *docsRun) followGoLive() {
	t := r.t
	// The shop's API needs Python 3.10, the first version that can evaluate "int | None".
	if exec.CommandContext(t.Context(), "python3", "-c", "int | None").Run() != nil {
		t.Skip("needs Python 3.10")
	}
	ollama := httptest.NewServer(modeltest.New(llm.ChatCompletions, goLiveModel))
	t.Cleanup(ollama.Close)
	addrs, err := launcher.FreeAddrs(t.Context(), 2)
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(addrs[0])
	page := strings.NewReplacer("http://127.0.0.1:11434", ollama.URL, "8500", port, "smtp.shop.example", addrs[1]).Replace(read(t, goLivePage))

	blocks, _ := docsBlocks(page)
	writeFile(t, filepath.Join(r.dir, "company.yaml"), blocks[len(blocks)-1].text) // the page ends with it
	r.stubOllama()
	for _, b := range blocks {
		switch {
		case b.language != "sh":
		case strings.HasPrefix(b.text, "python3 "): // the shop's API, which runs until the test ends
			cmd := exec.Command("python3", strings.Fields(b.text)[1:]...)
			cmd.Dir = r.dir
			api := &running{Process: launcher.Run(t, cmd, launcher.WholeLog), t: t}
			api.await(docsLimit, `^http://`)
		default:
			r.follow(b)
		}
	}

	// What the page promises without showing a command.
	r.bash(0, "cd live/node-0 && tenure config check && tenure company validate company.yaml")
	r.bash(0, `tenure call check support shop__refund --args '{"order":"A-17","eur":-500}' | grep DENY`)
	r.bash(0, "tenure company show | sed '/ prompt: /s/$/ Answer in two sentences at most./' > draft.yaml")
	r.bash(0, "tenure rehearse support --company draft.yaml --last 2 2>&1 | grep '^2 turns: '")
	r.bash(0, "tenure company apply draft.yaml --reason 'shorter replies'")
}

// goLiveModel looks up the order that the page asks about, and answers everything else without a call.
func goLiveModel(r modeltest.Request) modeltest.Answer {
	if strings.Contains(r.Last().Content, "Where is my order B-22?") && slices.Contains(r.Tools, "shop__get_order") {
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__get_order", Args: `{"order":"B-22"}`}}}
	}
	return modeltest.Answer{Text: "Glad to help."}
}

// tutorialChat is the reader's browser.
type tutorialChat struct {
	t          *testing.T
	url, token string
	read       []string // what the shop has written
}

func (c *tutorialChat) request(method, path, body string) (response *http.Response) {
	c.t.Helper()
	fleettest.Eventually(c.t, fleetLimit, method+" "+path+" is served", func() bool {
		r, _ := http.NewRequestWithContext(c.t.Context(), method, c.url+path, strings.NewReader(body))
		r.Header, r.Close = http.Header{"Idempotency-Key": {fmt.Sprint(len(c.read))}, "Content-Type": {"application/json"}}, true
		if c.token != "" {
			r.Header.Set("Authorization", "Bearer "+c.token)
		}
		var err error
		if response, err = (&http.Client{Timeout: fleettest.Patiently(fleetLimit)}).Do(r); err != nil {
			c.t.Fatal(err)
		}
		return response.StatusCode < 300 || response.Body.Close() != nil
	})
	return response
}

// write sends a message, and waits for what comes of it.
func (c *tutorialChat) write(r *docsRun, text string) {
	c.t.Helper()
	if c.url == "" {
		banner := regexp.MustCompile(`^  chat +(http://\S+)`)
		c.url = banner.FindStringSubmatch(r.node.await(docsLimit, banner.String()))[1]
		response := c.request(http.MethodPost, "/visitor", "")
		defer response.Body.Close()
		var visitor struct{ Token string }
		json.NewDecoder(response.Body).Decode(&visitor)
		c.token = visitor.Token
	}
	c.request(http.MethodPost, "/messages", fmt.Sprintf(`{"text":%q}`, text)).Body.Close()
	c.await()
}

// await waits for the shop's next message.
func (c *tutorialChat) await() {
	c.t.Helper()
	fleettest.Eventually(c.t, fleetLimit, fmt.Sprintf("a message after %q", c.read), func() bool {
		response := c.request(http.MethodGet, "/events", "")
		defer response.Body.Close()
		var read []string
		for lines := bufio.NewScanner(response.Body); len(read) <= len(c.read) && lines.Scan(); {
			var m struct{ From, Text string }
			if json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data:")), &m) == nil && (m.From == "agent" || m.From == "notice") {
				read = append(read, m.Text)
			}
		}
		if len(read) <= len(c.read) {
			return false // the stream broke
		}
		c.read = read
		return true
	})
}
