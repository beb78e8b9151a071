package recorder_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
)

const (
	signingSecret  = "a-signing-secret-of-the-recorder"
	supportAddress = "support@shop.example"
)

// outside is everything but the fleet.
type outside struct {
	secrets   string
	model     *modeltest.Server
	slack     *slacktest.Proxy
	provider  *emailtest.Provider
	sandboxes sandboxtest.Fake
	recorded  chan struct{} // closed at the end, which lets go what hangs until then
	thinking  chan struct{} // gets a value when the model begins to think for long
}

func newOutside(t *testing.T) *outside {
	o := &outside{
		secrets: t.TempDir(), slack: slacktest.NewProxy(&slacktest.Workspace{}), provider: emailtest.New(t, supportAddress),
		recorded: make(chan struct{}), thinking: make(chan struct{}, 1),
	}
	o.model = modeltest.New(llm.ChatCompletions, o.answer)
	o.sandboxes.Run = func(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
		switch {
		case strings.Contains(l.Stdin, "slowly"):
			return time.Hour, sandbox.Status{}
		case l.Launch == 1:
			return 5 * time.Second, sandbox.Status{Question: "May I drop the old cart?", Stderr: "reading the cart\n"}
		}
		return 5 * time.Second, sandbox.Status{Stdout: "pushed fix-the-cart", Stderr: "tests pass\n"}
	}
	for name, value := range map[string]string{
		"support-bot": "U0SUPPORTBOT", "support-signing": signingSecret, "reporter-bot": "U0REPORTERBOT", "reporter-signing": signingSecret,
		"github-hook": signingSecret, "repository-url": "https://git.shop.example/site", "shop-token": "unchecked-shop-token",
		"anthropic-key": "unchecked-model-key", "support-mailbox": emailtest.Password, "shop-sign-in": signingSecret,
	} {
		if err := os.WriteFile(filepath.Join(o.secrets, name), []byte(value), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	network := http.DefaultTransport // which servers' tools are called through
	port, shop := newListener(), &http.Server{Handler: o.shop()}
	go shop.Serve(port)
	http.DefaultTransport = &http.Transport{DialContext: port.dial, DisableKeepAlives: true}
	t.Cleanup(func() { http.DefaultTransport = network; shop.Close() })
	return o
}

type inMemory struct{ http.Handler }

func (m inMemory) RoundTrip(r *http.Request) (*http.Response, error) {
	w, r := httptest.NewRecorder(), r.Clone(r.Context())
	if r.Body == nil {
		r.Body = http.NoBody
	}
	m.ServeHTTP(w, r)
	return w.Result(), nil
}

// shop is the shop's API. The refund of H-88 hangs.
func (o *outside) shop() http.Handler {
	api := http.NewServeMux()
	api.HandleFunc("GET /api/orders/{order}", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"order":%q,"eur":90}`, r.PathValue("order"))
	})
	api.HandleFunc("POST /api/orders/{order}/refunds", func(w http.ResponseWriter, r *http.Request) {
		if r.PathValue("order") == "H-88" {
			<-o.recorded
		}
		fmt.Fprintf(w, `{"order":%q,"refund":"made"}`, r.PathValue("order"))
	})
	return api
}

// embedder gives each text a vector of its length.
func embedder() *llm.Embeddings {
	serve := func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Input []string }
		json.NewDecoder(r.Body).Decode(&request)
		var data []string
		for i, text := range request.Input {
			data = append(data, fmt.Sprintf(`{"index":%d,"embedding":[1,%d,%d,%d]}`, i, len(text)%3, len(text)%5, len(text)%7))
		}
		fmt.Fprintf(w, `{"data":[%s]}`, strings.Join(data, ","))
	}
	return &llm.Embeddings{Width: 4, Endpoint: llm.Endpoint{
		URL: "http://embeddings.example/v1/embeddings", Model: "lengths", Client: http.Client{Transport: inMemory{http.HandlerFunc(serve)}},
	}}
}

// scripts has, by the first words that the mail has, the model's calls and then its answer.
var scripts = [][]string{
	{"Is the misprint", `list_tasks {}`, "Yes: the cart cropped images last week."},
	{"is misprinted", `shop__get_order {"order":"ORDER"}`, `ask {"to":"reporter","question":"Is the misprint of ORDER our fault?"}`,
		`shop__refund {"order":"ORDER","eur":90}`, "Refund of ORDER: OUTCOME."},
	{"arrived broken", `shop__get_order {"order":"ORDER"}`, `remember {"text":"Order ORDER was reported broken."}`,
		`shop__refund {"order":"ORDER","eur":90}`, "Refund of ORDER: OUTCOME."},
	{"a discount", `ask {"to":"ada","question":"May I give a discount on ORDER?"}`, "You get ten percent."},
	{"a real person", `escalate {"reason":"The customer wants to talk to a person about ORDER."}`, "I have asked for a person."},
	{"Fix the cart", `add_task {"title":"Fix the cart"}`, `claim_task {"id":"TASK"}`, `run_sandbox {"brief":"Fix the cart"}`,
		`update_task {"id":"TASK","state":"done","note":"branch fix-the-cart"}`, "See the branch fix-the-cart."},
	{"slowly", `run_sandbox {"brief":"Redo the catalogue, slowly"}`, "It is under way."},
	{"Learn the house style", `remember {"text":"Posters are printed on matte paper."}`, `remember {"text":"The press is serviced today.","days":1}`,
		`remember {"text":"The old logo is green."}`, `person {"handle":"ada","learned":"She likes short reports."}`,
		`recall {"query":"posters paper"}`, `put_file {"path":"style/colours.txt","text":"teal, sand"}`,
		`write_page {"path":"style/posters.md","text":"Posters are printed on matte paper."}`, "Noted."},
	{"Proof round", `send {"to":"COLLEAGUE","data":{"text":"Proof round NEXT"}}`, "Passed on."},
	{"morning report", `list_tasks {}`, "Good morning."},
}

// blanks say where in its conversation the model finds each value.
var blanks = map[string]*regexp.Regexp{
	"ORDER": regexp.MustCompile(`Order (\w-\d+)`), "OUTCOME": regexp.MustCompile(`(?:"refund":"|request was |It is )(made|denied|not known)`),
	"TASK": regexp.MustCompile(`"(t-[0-9a-f]{16})"`),
}

// answer is the model. It keeps no state, so it finishes a script only if a resumed turn brings its conversation along.
func (o *outside) answer(r modeltest.Request) modeltest.Answer {
	var mail, text string
	calls := 0
	for _, m := range r.Messages {
		if data := mailIn(m); data != "" && (mail == "" || strings.Contains(data, "Proof round")) {
			mail, calls = data, 0
		}
		text, calls = text+m.Content+"\n", calls+len(m.Calls)
	}
	next := "Nothing to add."
	for _, script := range scripts {
		if strings.Contains(mail, script[0]) && !strings.Contains(mail, "Proof round 6") {
			next = script[min(1+calls, len(script)-1)]
			break
		}
	}
	for blank, where := range blanks {
		if m := where.FindStringSubmatch(text); m != nil {
			next = strings.ReplaceAll(next, blank, m[1])
		}
	}
	if _, round, is := strings.Cut(mail, "Proof round "); is {
		next = strings.NewReplacer("NEXT", string(round[0]+1), "COLLEAGUE", []string{"intern", "designer"}[round[0]%2]).Replace(next)
	}
	return o.say(next)
}

// mailIn returns the mail in a message of either style, without the memories that come with it.
func mailIn(m llm.ChatMessage) string {
	var line struct {
		Events []struct{ Data json.RawMessage }
	}
	if json.Unmarshal([]byte(m.Content), &line); len(line.Events) > 0 {
		return string(line.Events[0].Data)
	}
	if _, words, ok := strings.Cut(m.Content, "\n\n"); ok && m.Role == llm.User {
		return words
	}
	return ""
}

func (o *outside) say(next string) modeltest.Answer {
	takes := time.Duration(0)
	switch {
	case strings.HasPrefix(next, "Refund of G-77"):
		<-o.recorded
	case strings.HasPrefix(next, "Refund of A-17"):
		select {
		case o.thinking <- struct{}{}:
			takes = 5 * time.Second
		default:
		}
	}
	<-time.After(cmp.Or(takes, 400*time.Millisecond))
	if name, args, _ := strings.Cut(next, " "); json.Valid([]byte(args)) {
		return modeltest.Answer{Calls: []modeltest.Call{{Name: name, Args: args}}}
	}
	return modeltest.Answer{Text: next}
}
