package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// adapterRig is a watched fleet with narrow tokens. Its agent narrates a mail's text, and replies with its number.
type adapterRig struct {
	*watched
	t     *testing.T
	mu    sync.Mutex
	ended []runner.TriggerEvent // that turns have finished
}

func (*adapterRig) Traits() runner.Traits { return runner.Traits{} }

func (r *adapterRig) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	var data struct{ Text string }
	mail := req.Events[0]
	if json.Unmarshal(mail.Data, &data); data.Text == "PANIC" {
		panic("the agent breaks")
	}
	req.Events = slices.Clone(req.Events)
	req.Events[0].Data, _ = json.Marshal(data.Text)
	if _, err := (narrator{}).Run(ctx, req, calls); err != nil {
		return runner.Reply{}, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = append(r.ended, mail)

	return runner.Reply{JSON: fmt.Appendf(nil, `{"text":"OneTwo #%d"}`, len(r.ended))}, nil
}

func (r *adapterRig) mail() []runner.TriggerEvent {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.ended)
}

func adapterToken(name string) string { return name + "-has-a-token-for-tests" }

func withAdapters(t *testing.T, test func(*testing.T, *adapterRig)) {
	text := memoryToken + " admin"
	for name, role := range map[string]string{"ann": "send", "bob": "send", "eve": "send seats=store", "ray": "read", "lim": "operate seats=store", "dee": "decide"} {
		text += fmt.Sprintf("\n%s:%s %s", name, adapterToken(name), role)
	}
	tokens, err := graph.ParseTokens("tokens", text)
	if err != nil {
		t.Fatal(err)
	}
	r := &adapterRig{}
	whileWatched(t, strings.Replace(narratorDoc, "approve:", "memory: {scope: conversation}, approve:", 1)+"estate: {}\n", func(g *node.Given) {
		g.Runner = func(company.Role) runner.Runner { return r }
	}, func(t *testing.T, w *watched) {
		r.watched, r.t = w, t
		w.front.stop()
		w.front = boot(t, w.Fleet, "door", nil, func(g *node.Given) {
			g.API.Tokens = func() *graph.Tokens { return tokens }
			g.Config.Node.Roles = slices.DeleteFunc(slices.Clone(g.Config.Node.Roles), func(role string) bool { return role == events.RoleSeats })
			g.Config.Node.Roles = append(g.Config.Node.Roles, "data")
		})
		w.Advance(time.Second)
		test(t, r)
	})
}

// begin makes a request as who, or as the admin for "". expect waits for the answer, and returns the pattern's groups.
func (r *adapterRig) begin(node *hosted, who, line, body string, headers ...string) (expect func(pattern string) []string) {
	h := http.Header{"Authorization": {"Bearer " + memoryToken}, "Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
	if who != "" {
		h.Set("Authorization", "Bearer "+adapterToken(who))
	}
	for pair := range slices.Chunk(headers, 2) {
		h.Set(pair[0], pair[1])
	}
	answer := make(chan string, 1)
	go func() { answer <- node.API.Listener.(*memoryListener).request(line, body, h) }()
	return func(pattern string) []string {
		r.t.Helper()
		got := <-answer
		groups := regexp.MustCompile("(?s)^" + pattern).FindStringSubmatch(got)
		if groups == nil {
			r.t.Fatalf("%s: %s %.200s: got %s, want %s", who, line, body, got, pattern)
		}
		return groups
	}
}

const (
	postChat   = "POST /v1/chat/completions"
	retryCount = "X-Stainless-Retry-Count"
)

func chatBody(seat, text, more string) string {
	return fmt.Sprintf(`{"model":%q,"messages":[{"role":"user","content":%q}]%s}`, seat, text, more)
}

func (r *adapterRig) chat(who, text string, headers ...string) func(string) []string {
	return r.begin(r.front, who, postChat, chatBody("support", text, ""), headers...)
}

func toolCall(name, args string) string {
	return fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":%q,"arguments":%s}}`, name, args)
}

func (r *adapterRig) call(who, name, args string) func(string) []string {
	return r.begin(r.front, who, "POST /mcp", toolCall(name, args))
}

// streamedText joins the text of a stream's chunks.
func streamedText(stream string) (text string) {
	for _, m := range regexp.MustCompile(`"content":("(?:[^"\\]|\\.)*")`).FindAllStringSubmatch(stream, -1) {
		var piece string
		json.Unmarshal([]byte(m[1]), &piece)
		text += piece
	}
	return text
}

func TestChatProtocol(t *testing.T) {
	withAdapters(t, func(t *testing.T, r *adapterRig) {
		r.begin(r.front, "ann", "GET /v1/models", "")(`200 {"data":\[{[^}]*"id":"store"[^}]*},{[^}]*"id":"support"[^}]*}],"object":"list"}`)
		r.begin(r.front, "eve", "GET /v1/models", "")(`200 {"data":\[{[^}]*"id":"store"[^}]*}]`)
		r.begin(r.front, "ray", "GET /v1/models", "")(`200 {"data":\[]`)
		r.begin(r.front, "eve", "GET /v1/models/store", "")(`200 {"created":0,"id":"store"`)
		r.begin(r.front, "eve", "GET /v1/models/support", "")(`404 .*model_not_found`)

		r.chat("ann", "One")(`200 {"choices":\[{"finish_reason":"stop",.*"content":"OneTwo #1".*"id":"chatcmpl-token:ann/chat-.*"model":"support","object":"chat.completion"`)
		stream := r.begin(r.front, "ann", postChat, chatBody("support", "Hm RECALL One FAIL Two", `,"stream":true,"stream_options":{"include_usage":true}`))(
			`200 data: .*"role":"assistant".*"finish_reason":"stop".*"choices":\[],.*"usage":.*data: \[DONE]$`)[0]
		if got := streamedText(stream); got != "HmOneTwo\n\n---\n\nOneTwo #2" {
			t.Errorf("the stream says %q", got)
		}
		r.begin(r.front, "ann", postChat, `{"model":"support","messages":[{"role":"user","content":[{"type":"image_url","image_url":{"url":"data:image/png;base64,aGk="}}]}]}`, "Tenure-Conversation", "c")(`200 .*#3`)
		if m := r.mail()[2]; len(m.Attachments) != 1 || m.Attachments[0].Bytes != 2 || m.Attachments[0].Scope != events.FilesOf("", "token:ann/c") {
			t.Errorf("the mail %s has the files %+v", m.ID, m.Attachments)
		}

		r.chat("nobody", "One")(`401 {"error":{"code":"invalid_api_key"`)
		r.chat("ray", "One", retryCount, "1")(`403 {"error":.*needs the role send`)
		r.chat("eve", "One")(`403 {"error":.*limited to the seats store`)
		r.chat("ann", "PANIC")(`502 {"error":{"code":"failed"`)
		r.begin(r.front, "ann", postChat, chatBody("support", "PANIC", `,"stream":true`))(`200 .*data: {"error":{"code":"failed"[^\n]*$`)
		r.begin(r.front, "", postChat, chatBody("suport", "One", ""))(`404 {"error":{"code":"model_not_found".*did you mean support`)
		r.begin(r.front, "", postChat, chatBody("gpt-4.1", "One", ""))(`404 .*model_not_found`)
		r.begin(r.front, "", postChat, chatBody("support", "One", `,"tools":[{}],"tool_choice":"required"`))(`400 {"error":{"code":"unsupported_parameter".*"param":"tools"`)
		r.begin(r.front, "", "GET /v1/chat/completions", "")(`405 {"error"`)
		r.begin(r.front, "", "POST /v1/responses", "")(`404 {"error"`)

		where := r.chat("ann", "SEND")("200 .*waits for a person.*`(GET [^`]+)`")[1]
		(&frontDesk{t: t, node: r.front}).decide(`approveJob(id: %q)`)
		r.begin(r.front, "ann", where+"&wait=1m", "")(`200 .*OneTwo`)
	})
}

func TestChatReportsUsage(t *testing.T) {
	model := modeltest.New(llm.ChatCompletions, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Hello."} })
	withModel(t, llm.ChatCompletions, model, "", "key", func(t *testing.T, w *watched) {
		r := &adapterRig{watched: w, t: t}
		r.chat("", "Hi")(`200 .*"content":"Hello\.".*"usage":{"completion_tokens":50,"prompt_tokens":1000,"prompt_tokens_details":{"cached_tokens":600},"total_tokens":1050}`)
	})
}

func TestChatRetriesJoinTheirFirstAttempt(t *testing.T) {
	withAdapters(t, func(t *testing.T, r *adapterRig) {
		r.chat("ann", "Yes", retryCount, "0")(`200 .*#1`)
		r.chat("ann", "Yes", retryCount, "0")(`200 .*#2`) // equal words are another message
		r.chat("ann", "Yes", retryCount, "1")(`200 .*#2`)
		r.chat("bob", "Yes", retryCount, "1")(`200 .*#3`)
		r.chat("ann", "Yes", retryCount, "1", "Tenure-Conversation", "c")(`200 .*#4`)
		r.Advance(12 * time.Minute)
		r.chat("bob", "Yes", retryCount, "2")(`200 .*#3`)
		r.chat("ann", "Yes", retryCount, "1")(`200 .*#5`)
		r.chat("ann", "Yes", "Idempotency-Key", "k")(`200 .*#6`)
		r.chat("ann", "Yes", "Idempotency-Key", "k")(`200 .*#6`)
		r.chat("ann", "No", "Idempotency-Key", "k")(`409 .*id_in_use`)

		long := strings.Repeat("HANG ", 5)
		r.chat("ann", long)(`504 {"error":{"code":"still_running"`)
		r.chat("ann", long, retryCount, "1")(`200 .*#7`)
		if r.Advance(time.Minute); len(r.mail()) != 7 {
			t.Errorf("%d turns have ended", len(r.mail()))
		}
	})
}

func TestAdaptersRefusePastTheirLimits(t *testing.T) {
	withAdapters(t, func(t *testing.T, r *adapterRig) {
		api := graph.New(r.front.Deps())
		serve := func(path string, body io.Reader, length int64) *httptest.ResponseRecorder {
			w, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, path, body)
			request.Header.Set("Authorization", "Bearer "+memoryToken)
			request.ContentLength = length
			api.ServeHTTP(w, request)
			return w
		}
		for _, w := range []*httptest.ResponseRecorder{
			serve("/v1/chat/completions", strings.NewReader(""), 31<<20), serve("/mcp", strings.NewReader(strings.Repeat(" ", 5<<20)), -1),
		} {
			if w.Code != http.StatusRequestEntityTooLarge || !strings.Contains(w.Body.String(), `"error":{`) {
				t.Errorf("a large request gets %d %s", w.Code, w.Body)
			}
		}
		r.holder.twin.Kill()
		for range 1001 {
			serve("/seats/support/mail", strings.NewReader("{}"), 2)
		}
		r.chat("ann", "Yes", retryCount, "1")(`409 .*retry_undecided`)
	})
}

func TestAdaptersOutliveTheHolder(t *testing.T) {
	for name, c := range map[string]struct{ line, body, want string }{
		"chat":   {postChat, chatBody("support", "One HANG Two", ""), `"content":"OneTwo #1"`},
		"stream": {postChat, chatBody("support", "One HANG Two", `,"stream":true`), `"content":"One".*"content":"Two".*"content":" #1".*DONE`},
		"mcp":    {"POST /mcp", toolCall("send_message", `{"seat":"support","text":"One HANG Two","id":"m"}`), `"(reply":"OneTwo #1|status":"running)"`},
	} {
		t.Run(name, func(t *testing.T) {
			withAdapters(t, func(t *testing.T, r *adapterRig) {
				first := r.begin(r.front, "ann", c.line, c.body)
				r.Advance(time.Second)
				r.holder.twin.Kill()
				boot(t, r.Fleet, "next", nil, r.with)
				again := r.begin(r.front, "ann", c.line, c.body, retryCount, "1")
				if got := first(`200 .*` + c.want)[0]; strings.Contains(got, "---") {
					t.Errorf("the same words start over: %s", got)
				}
				again(`200 .*(#1|"running")`)
				if r.Advance(5 * time.Minute); len(r.mail()) != 1 {
					t.Fatalf("the work has ended %d times", len(r.mail()))
				}
				r.call("ann", "get_result", fmt.Sprintf(`{"seat":"support","id":%q}`, r.mail()[0].ID))(`200 .*"reply":"OneTwo #1"`)
			})
		})
	}
}

func TestSendTokensStayApartInAdapters(t *testing.T) {
	withAdapters(t, func(t *testing.T, r *adapterRig) {
		r.chat("ann", "Mine", "Tenure-Conversation", "c", "Idempotency-Key", "k")(`200 .*#1`)
		r.chat("", "Mine", "Tenure-Conversation", "c", "Idempotency-Key", "k")(`200 .*#2`)
		for _, id := range []string{"k", "token:ann/k"} {
			r.call("bob", "get_result", fmt.Sprintf(`{"seat":"support","id":%q,"wait_seconds":1}`, id))(`200 .*"status":"running"`)
		}
		r.chat("bob", "Mine", "Tenure-Conversation", "c", "Idempotency-Key", "k")(`200 .*#3`)
		r.chat("bob", "Mine", "Tenure-Conversation", "token:ann/c", "Idempotency-Key", "token:ann/k")(`200 .*#4`)
		r.call("bob", "send_message", `{"seat":"support","text":"Mine","conversation":"token:ann/c"}`)(`200 .*#5`)
		r.call("ann", "send_message", `{"seat":"support","text":"Mine","conversation":"c"}`)(`200 .*#6`)
		r.call("ann", "get_result", `{"seat":"support","id":"k"}`)(`200 .*#1`)
		var got []string
		for _, m := range r.mail() {
			got = append(got, m.Conversation)
		}
		if want := []string{"token:ann/c", "c", "token:bob/c", "token:bob/token:ann/c", "token:bob/token:ann/c", "token:ann/c"}; !slices.Equal(got, want) {
			t.Errorf("the conversations are %q", got)
		}
	})
}

func TestMCPServer(t *testing.T) {
	withAdapters(t, func(t *testing.T, r *adapterRig) {
		const sends = "get_result list_seats send_message"
		for who, want := range map[string]string{
			"":    "add_task get_result get_task list_pages list_seats list_tasks read_page search send_message update_task write_page",
			"ray": "get_result get_task list_pages list_tasks read_page search", "ann": sends, "lim": sends, "dee": "",
		} {
			var names []string
			list := r.begin(r.front, who, "POST /mcp", `{"jsonrpc":"2.0","id":1,"method":"tools/list"}`)(`200 .*"tools".*`)[0]
			for _, m := range regexp.MustCompile(`"name":"(\w+)"`).FindAllStringSubmatch(list, -1) {
				names = append(names, m[1])
			}
			if got := strings.Join(names, " "); got != want {
				t.Errorf("%q has the tools %s", who, got)
			}
		}
		r.call("nobody", "list_seats", `{}`)(`401`)
		r.call("eve", "list_seats", `{}`)(`200 .*"seats":\[{"handle":"store"[^}]*}]`)
		r.call("eve", "send_message", `{"seat":"support","text":"One"}`)(`200 .*limited to the seats store.*"isError":true`)
		r.call("", "send_message", `{"seat":"suport","text":"One"}`)(`200 .*did you mean support.*"isError":true`)
		r.call("ann", "send_message", `{"seat":"support","text":" "}`)(`200 .*text: it is empty`)
		r.call("ann", "send_message", `{"seat":"support","text":"PANIC"}`)(`200 .*"status":"failed".*"isError":true`)

		id := r.call("ann", "send_message", `{"seat":"support","text":"HANG","wait_seconds":600}`)(`200 .*"id":("token:ann/[^"]+").*"status":"running"`)[1]
		r.Advance(time.Minute)
		r.call("ann", "get_result", `{"seat":"support","id":`+id+`}`)(`200 .*"reply":"OneTwo #1"`)
		r.call("ann", "send_message", `{"seat":"support","text":"SEND","id":"s"}`)(`200 .*"status":"waiting_for_person"`)
		(&frontDesk{t: t, node: r.front}).decide(`approveJob(id: %q)`)
		r.call("ann", "get_result", `{"seat":"support","id":"s"}`)(`200 .*"status":"done"`)

		task := r.call("", "add_task", `{"title":"Plan","op":"1"}`)(`200 .*"id":("t-\w+")`)[1]
		r.call("", "add_task", `{"title":"Plan","op":"1"}`)(`200 .*` + task)
		r.call("", "update_task", `{"id":`+task+`,"state":"done","note":"Planned."}`)(`200 .*"state":"done"`)
		r.call("", "write_page", `{"path":"plan.md","text":"The launch is in May."}`)(`200 .*"version":1`)
		r.call("", "write_page", `{"path":"plan.md","text":"June"}`)(`200 .*STALE_VERSION.*"isError":true`)
		r.Advance(time.Second)
		r.call("ray", "get_task", `{"id":`+task+`}`)(`200 .*Planned`)
		r.call("ray", "list_tasks", `{"state":"done"}`)(`200 .*` + task)
		r.call("ray", "list_pages", `{}`)(`200 .*plan.md`)
		r.call("ray", "read_page", `{"path":"plan.md"}`)(`200 .*in May`)
		r.call("ray", "search", `{"query":"launch"}`)(`200 .*plan.md`)
		r.call("ray", "write_page", `{"path":"new.md","text":""}`)(`\d+ .*unknown tool`)
		r.call("ann", "read_page", `{"path":"plan.md"}`)(`\d+ .*unknown tool`)

		waiting := r.call("ann", "send_message", `{"seat":"support","text":"HANG"}`)
		r.Advance(time.Second)
		r.front.stop()
		waiting(`200 .*ask another node.*"status":"running"`)
	})
}
