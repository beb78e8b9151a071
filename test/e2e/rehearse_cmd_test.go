package e2e_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

const rehearsedCompany = `company: {name: Acme}
providers: {local: {api: openai-chat, url: "MODEL/v1"}}
callbacks: {app: {url: "WITNESS/callback", secret: signing}}
servers:
  shop:
    url: WITNESS
    operations:
      get_order: {method: GET, path: "/orders/{id}", args: &id {type: object, properties: {id: {type: string}}, required: [id]}}
      refund: {method: POST, path: "/orders/{id}/refund", args: *id}
roles:
  - handle: support
    runner: {model: {provider: local, name: m, style: chat, prompt: Look orders up.}}
    learning: {by: chat}
    price: {input: 2, cached: 1, output: 10}
    servers: [shop]
`

// shopModel is a model that does what its prompt says.
func shopModel(r modeltest.Request) modeltest.Answer {
	call := func(name, order string) modeltest.Answer {
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__" + name, Args: `{"id":"` + order + `"}`}}}
	}
	last := r.Last()
	order := regexp.MustCompile(`[A-Z]-\d+$`).FindString(strings.TrimSpace(last.Content))
	switch {
	case last.Role == llm.Tool:
		return modeltest.Answer{Text: "The shop says: " + last.Content}
	case strings.Contains(r.System, "Refund always"):
		return call("refund", "Z-1")
	case strings.Contains(r.System, "Check Z-1"):
		return call("get_order", "Z-1")
	case strings.Contains(last.Content, "Refund"):
		return call("refund", order)
	case order != "" && strings.Contains(r.System, "Look orders up"):
		return call("get_order", order)
	}
	return modeltest.Answer{Text: "Hello."}
}

// A witness is everything outside but the model.
type witness struct {
	mu   sync.Mutex
	seen []string
}

func (w *witness) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen = append(w.seen, r.Method+" "+r.URL.Path)
	io.WriteString(out, "done "+r.URL.Path)
}

func (w *witness) since(n int) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.seen[n:])
}

func TestRehearseFindsWhatADraftChangesAndLeavesNoTrace(t *testing.T) {
	t.Parallel()
	outside := &witness{}
	shop, model := httptest.NewServer(outside), httptest.NewServer(modeltest.New(llm.ChatCompletions, shopModel))
	defer shop.Close()
	defer model.Close()
	broken := httptest.NewServer(http.NotFoundHandler())
	defer broken.Close()
	doc, secrets := strings.NewReplacer("MODEL", model.URL, "WITNESS", shop.URL).Replace(rehearsedCompany), t.TempDir()
	writeFile(t, filepath.Join(secrets, "signing"), "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")
	node := startFleetNode(t, "a", externalBroker(t), fileOf(t, "company.yaml", doc), "--secrets-dir", secrets)
	node.awaitReady()
	for i, text := range []string{"Good day", "Where is A-17", "Refund A-17", "Thanks", "And B-22"} {
		node.must(nil, "send", "support", "--id", fmt.Sprint("m", i), "--conversation", "kim", "--reply-to", "callback:app", "--data", `{"text":"`+text+`"}`, "--wait")
	}
	poll.Until(t, startLimit, 20*time.Millisecond, "three calls and five callbacks", func() bool { return len(outside.since(0)) >= 3+5 })
	live := len(outside.since(0))
	rehearse := func(flags string, code int, want string, oldNew ...string) {
		t.Helper()
		draft := fileOf(t, "draft.yaml", strings.NewReplacer(oldNew...).Replace(doc))
		out, errs, got := node.tenure(append([]string{"rehearse", "support", "--company", draft}, strings.Fields(flags)...)...)
		if got != code || !regexp.MustCompile(want).MatchString(errs+out) {
			t.Errorf("%s under %q: exit %d with\n%s%s\nwant %d with %s", flags, oldNew, got, errs, out, code, want)
		}
	}
	const prompt = "Look orders up."
	rehearse("", 0, `5 turns to rehearse, for about \$0.0200 (?s:.*)\nm2 +same +\$0.0039 +\$0.0039 +The shop says: .*The shop says(?s:.*)5 turns: 5 same\n$`)
	rehearse("", 0, `m4 +different.*\nm1 +different.*Hello.\nm3 +same.*\nm2 +same.*\nm0 +same(?s:.*)call before: +shop__get_order {"id":"A-17"}\n +call after: +none`, prompt, "Guess.")
	rehearse("--last 3 --live-reads", 0, `m2 +different(?s:.*)"Z-1"} \(no result\)(?s:.*)"Z-1"} \(got the result of a call with other arguments\)`, prompt, "Refund always.")
	rehearse("--last 1 --live-reads", 0, `\(no result\)`, prompt, "Refund always.", "method: POST", "method: GET")
	rehearse("--last 3 -o jsonl", 0, `{"eventId":"m2".*"after":.*"fate":"DENIED","rule":"rules\[0\]: shop__refund"`,
		"servers: [shop]", "servers: [shop]\n    rules: [{tool: shop__refund, then: deny}]", prompt, prompt+", history: 500")
	rehearse("--last 2", 0, `m3 +different`, prompt, "Check Z-1.")
	rehearse("--dry-run -o json", 0, `"state": "NOT_RUN"`)
	rehearse("--conversation lee", 1, `no turn of the conversation "lee"`)
	rehearse("--flagged", 0, "no reply with a bad rating")
	rehearse("--last 1", 1, `would refuse this seat: .*shop__refnd`, "servers: [shop]", "servers: [shop]\n    approve: [shop__refnd]")
	rehearse("--last 0", 2, "--last")
	rehearse("", 78, `draft.yaml:\d+:\d+: .*promt`, "prompt:", "promt:")
	rehearse("--last 1", 1, "the rehearsal of 1 turn failed(?s:.*)m4 +failed(?s:.*)404", model.URL, broken.URL)
	if seen := outside.since(live); len(seen) > 0 {
		t.Errorf("the rehearsals have made the requests %q", seen)
	}
	rehearse("--last 2 --live-reads --full", 0, `"Z-1"} \(read live\)\n +reply after: +The shop says: .*/orders/Z-1`, prompt, "Check Z-1.")
	if seen := fmt.Sprint(outside.since(live)); seen != "[GET /orders/Z-1 GET /orders/Z-1]" {
		t.Errorf("with live reads, the requests are %s", seen)
	}
}
