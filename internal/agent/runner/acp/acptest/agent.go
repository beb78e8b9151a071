// Package acptest is an agent of the Agent Client Protocol that follows a script. It writes its messages by hand, so it
// shares no code with the client.
package acptest

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Agent does the steps that a prompt lists as "do":["…"]. Each is a verb and its argument:
//
//	say TEXT          a piece of its message
//	update JSON       any update
//	raw LINE          any line
//	ask JSON          asks for permission for that tool call, and notes the option that is chosen
//	request METHOD    makes a request, and notes the code of its error
//	call TOOL JSON    calls a tool of the seat, and notes the result
//	read FILE         notes what a file holds; env NAME likewise
//	write FILE TEXT   writes a file
//	learn WORD        adds a word to its session; recall notes those words
//	prompt            notes the prompt
//	resumed           ends the prompt; a turn that resumes begins after it
//	tell              says what it has noted
//	wait              waits until it is canceled
//	end JSON          ends the prompt with that result; fail JSON with that error; exit with no response
//
// After its last step it ends the prompt. A prompt without steps goes on with those that are left.
type Agent struct {
	Hello    string // the result of initialize; "" for one with HTTP and session/load
	Modes    string // of a session
	Sessions string // the folder that keeps them; "" for none
	Replay   int    // how many updates session/load replays
	Deaf     bool   // it does not ask for the seat's tools

	Heard []Message // from the client

	in      *bufio.Scanner
	out     io.Writer
	session string
	server  server
	steps   []string
	noted   []string
}

// Message is one of JSON-RPC.
type Message struct {
	ID             json.RawMessage
	Method         string
	Params, Result json.RawMessage
	Error          struct{ Code int }
}

type server struct {
	URL     string
	Headers []struct{ Name, Value string }
}

// Script returns the JSON that has an agent do the steps.
func Script(steps ...string) string { return `{"do":` + quote(steps) + `}` }

func quote(v any) string {
	text, _ := json.Marshal(v) // texts always encode
	return string(text)
}

// Serve speaks the protocol until in ends, or the script exits.
func (a *Agent) Serve(ctx context.Context, in io.Reader, out io.Writer) {
	a.in, a.out = bufio.NewScanner(in), out
	a.in.Buffer(nil, 16<<20)
	for m, more := a.next(); more; m, more = a.next() {
		if m.ID == nil {
			continue
		}
		member := a.answer(ctx, m)
		if member == "" {
			return
		}
		fmt.Fprintf(out, `{"jsonrpc":"2.0","id":%s,%s}`+"\n", m.ID, member)
	}
}

func (a *Agent) next() (m Message, more bool) {
	if more = a.in.Scan() && json.Unmarshal(a.in.Bytes(), &m) == nil; more {
		a.Heard = append(a.Heard, m)
	}
	return m, more
}

// answer returns the result or the error of a request, as a member of an object.
func (a *Agent) answer(ctx context.Context, m Message) string {
	var p struct {
		SessionID  string
		MCPServers []server
		Prompt     []struct{ Text string }
	}
	_ = json.Unmarshal(m.Params, &p) // what is missing shows in the test
	if len(p.MCPServers) > 0 {
		if a.server = p.MCPServers[0]; !a.Deaf {
			a.post(ctx, "tools/list", "{}")
		}
	}
	switch modes := `"modes":` + cmp.Or(a.Modes, "null"); m.Method {
	case "initialize":
		return `"result":` + cmp.Or(a.Hello, `{"protocolVersion":1,"agentCapabilities":{"loadSession":true,"mcpCapabilities":{"http":true}}}`)
	case "session/new":
		a.session = rand.Text()
		a.learn("")
		return `"result":{"sessionId":"` + a.session + `",` + modes + `}`
	case "session/load", "session/resume":
		a.session = p.SessionID
		if words, err := os.ReadFile(a.file()); a.Sessions != "" && (err != nil || bytes.Contains(words, []byte("poison"))) {
			return `"error":{"code":-32603,"message":"Internal error","data":{"details":"no such session"}}`
		}
		for range a.Replay {
			a.say("history")
		}
		return `"result":{` + modes + `}`
	case "session/prompt":
		return a.prompt(ctx, p.Prompt[0].Text)
	default:
		return `"result":{}`
	}
}

func (a *Agent) prompt(ctx context.Context, text string) string {
	// The turn's mail comes before its memory, and the mail that it resumes after that.
	_, mail, _ := strings.Cut(text, `"resume":{`)
	if _, script, has := strings.Cut(cmp.Or(mail, text), `"do":`); has {
		_ = json.NewDecoder(strings.NewReader(script)).Decode(&a.steps)
		if mail != "" {
			a.steps = a.steps[slices.Index(a.steps, "resumed")+1:]
		}
	}
	for len(a.steps) > 0 {
		verb, arg, _ := strings.Cut(a.steps[0], " ")
		switch a.steps = a.steps[1:]; verb {
		case "end":
			return `"result":` + arg
		case "fail":
			return `"error":` + arg
		case "resumed":
			a.steps = nil
		case "exit":
			return ""
		case "wait":
			for m, more := a.next(); more && m.Method != "session/cancel"; {
				m, more = a.next()
			}
		case "prompt":
			a.noted = append(a.noted, text)
		default:
			a.do(ctx, verb, arg)
		}
	}
	return `"result":{"stopReason":"end_turn"}`
}

const options = `[{"optionId":"always","name":"","kind":"allow_always"},{"optionId":"yes","name":"","kind":"allow_once"},` +
	`{"optionId":"never","name":"","kind":"reject_always"},{"optionId":"no","name":"","kind":"reject_once"}]`

func (a *Agent) do(ctx context.Context, verb, arg string) {
	first, rest, _ := strings.Cut(arg, " ")
	switch verb {
	case "say":
		a.say(arg)
	case "tell":
		a.say(strings.Join(a.noted, " "))
	case "update":
		a.update(arg)
	case "raw":
		fmt.Fprintln(a.out, arg)
	case "ask":
		var r struct{ Outcome struct{ OptionID string } }
		_ = json.Unmarshal(a.request("session/request_permission", `,"toolCall":`+arg+`,"options":`+options).Result, &r)
		a.noted = append(a.noted, r.Outcome.OptionID)
	case "request":
		a.noted = append(a.noted, strconv.Itoa(a.request(arg, "").Error.Code))
	case "call":
		a.noted = append(a.noted, a.post(ctx, "tools/call", `{"name":"`+first+`","arguments":`+rest+`}`))
	case "env":
		a.noted = append(a.noted, os.Getenv(arg))
	case "read", "recall":
		text, _ := os.ReadFile(cmp.Or(arg, a.file()))
		a.noted = append(a.noted, "["+string(text)+"]")
	case "write":
		_ = os.WriteFile(first, []byte(rest), 0o600)
	case "learn":
		a.learn(arg)
	}
}

func (a *Agent) file() string { return filepath.Join(a.Sessions, "session-"+a.session+".jsonl") }

func (a *Agent) learn(word string) {
	if a.Sessions != "" {
		words, _ := os.ReadFile(a.file())
		_ = os.MkdirAll(a.Sessions, 0o700)
		_ = os.WriteFile(a.file(), append(words, word...), 0o600)
	}
}

func (a *Agent) say(text string) {
	a.update(`{"sessionUpdate":"agent_message_chunk","content":{"type":"text","text":` + quote(text) + `}}`)
}

func (a *Agent) update(update string) {
	fmt.Fprintf(a.out, `{"jsonrpc":"2.0","method":"session/update","params":{"sessionId":%q,"update":%s}}`+"\n", a.session, update)
}

func (a *Agent) request(method, params string) Message {
	fmt.Fprintf(a.out, `{"jsonrpc":"2.0","id":%d,"method":%q,"params":{"sessionId":%q%s}}`+"\n", len(a.Heard), method, a.session, params)
	for {
		if m, more := a.next(); !more || m.Method == "" {
			return m
		}
	}
}

// post asks the seat's MCP server, and returns the text of a tool's result.
func (a *Agent) post(ctx context.Context, method, params string) string {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, a.server.URL, strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"`+method+`","params":`+params+`}`))
	if err != nil {
		return err.Error()
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/json, text/event-stream")
	for _, h := range a.server.Headers {
		r.Header.Set(h.Name, h.Value)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	var m struct {
		Result struct{ Content []struct{ Text string } }
	}
	if json.Unmarshal(body[max(0, bytes.IndexByte(body, '{')):], &m) != nil || len(m.Result.Content) == 0 {
		return string(body)
	}
	return m.Result.Content[0].Text
}
