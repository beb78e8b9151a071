package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// What the scripted model alone knows. Neither is in mail or in a first reply, so the seat's memory cannot have them.
const (
	secretWord  = "heliotrope"
	secretNotes = "lisianthus"
)

// modelMessage is a message of Gemini's protocol or of chat completions.
type modelMessage struct {
	Role    string
	Content json.RawMessage
	Parts   []struct {
		Text             string
		FunctionResponse json.RawMessage
	}
}

// orderedBy returns the steps that a message's turn line lists as data.do, and whether it has such a line.
func (m modelMessage) orderedBy() (steps []string, is bool) {
	var text string
	if json.Unmarshal(m.Content, &text) != nil && m.Parts == nil {
		json.Unmarshal(m.Content, &m.Parts)
	}
	for _, p := range m.Parts {
		text += p.Text
	}
	start := strings.Index(text, `{"type":"turn"`)
	if m.Role != "user" || start < 0 {
		return nil, false
	}
	var turn struct {
		Events []struct{ Data struct{ Do []string } }
	}
	json.NewDecoder(strings.NewReader(text[start:])).Decode(&turn)
	return turn.Events[0].Data.Do, true
}

// acpModel makes one call for each step of the newest mail, and then answers with what it knows. It returns its URL,
// which is also a proxy that refuses every destination.
func acpModel(t *testing.T) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var req struct {
			Messages, Contents []json.RawMessage
			Tools              json.RawMessage
		}
		if json.NewDecoder(r.Body).Decode(&req) != nil || strings.Contains(r.URL.Path, "count") {
			http.NotFound(w, r)
			return
		}
		var steps, results []string
		history, current := "", ""
		for _, raw := range append(req.Messages, req.Contents...) {
			var m modelMessage
			json.Unmarshal(raw, &m)
			if ordered, is := m.orderedBy(); is {
				steps, results, history, current = ordered, nil, history+current, ""
			}
			if current += string(raw); m.Role == "tool" || len(m.Parts) > 0 && m.Parts[0].FunctionResponse != nil {
				results = append(results, string(raw))
			}
		}
		gemini := req.Contents != nil
		text, tool, args := fmt.Sprintf("word=%t notes=%t picture=%t letter=%t results=%d", strings.Contains(history, secretWord), strings.Contains(strings.Join(results, ""), secretNotes),
			strings.Contains(current, "iVBOR"), strings.Contains(current, "Dear shop"), len(results)), "", ""
		if len(results) < len(steps) && req.Tools != nil {
			text, tool, args = callFor(steps[len(results)], gemini)
		}
		streamAnswer(w, gemini, text, tool, args, fmt.Sprint("call_", len(history)+len(current)))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// callFor returns a remark, and the call that does a step.
func callFor(step string, gemini bool) (remark, tool, args string) {
	step, arg, _ := strings.Cut(step, " ")
	calls := map[string][4]string{
		"write": {"write_file", `{"file_path":"notes.md","content":"` + secretNotes + `"}`, "write", `{"filePath":"notes.md","content":"` + secretNotes + `"}`},
		"read":  {"read_file", `{"file_path":"notes.md"}`, "read", `{"filePath":"notes.md"}`},
		"touch": {"run_shell_command", `{"command":"touch ` + arg + `"}`, "bash", `{"command":"touch ` + arg + `","description":"seat_shop__order"}`},
		"order": {"mcp_seat_shop__order", `{"what":"paper"}`, "seat_shop__order", `{"what":"paper"}`},
	}[step]
	if remark = "One moment."; step == "write" {
		remark = "My word is " + secretWord + "."
	}
	if gemini {
		return remark, calls[0], calls[1]
	}
	return remark, calls[2], calls[3]
}

// streamAnswer reports 1,000 tokens in and 10 out.
func streamAnswer(w http.ResponseWriter, gemini bool, text, tool, args, id string) {
	w.Header().Set("Content-Type", "text/event-stream")
	send := func(format string, a ...any) { fmt.Fprintf(w, "data: "+format+"\n\n", a...) }
	const part, delta = `{"candidates":[{"content":{"role":"model","parts":[%s]}%s}]%s}`, `{"id":"1","object":"chat.completion.chunk","choices":[{"index":0,"delta":%s,"finish_reason":%s}]%s}`
	for _, piece := range strings.SplitAfter(text, " ") {
		if gemini {
			send(part, fmt.Sprintf(`{"text":%q}`, piece), "", "")
		} else {
			send(delta, fmt.Sprintf(`{"role":"assistant","content":%q}`, piece), "null", "")
		}
	}
	last, stop := `{"text":""}`, `"stop"`
	if gemini {
		if tool != "" {
			last = fmt.Sprintf(`{"functionCall":{"name":%q,"args":%s}}`, tool, args)
		}
		send(part, last, `,"finishReason":"STOP"`, `,"usageMetadata":{"promptTokenCount":1000,"candidatesTokenCount":10,"totalTokenCount":1010}`)
		return
	}
	if tool != "" {
		stop = `"tool_calls"`
		send(delta, fmt.Sprintf(`{"tool_calls":[{"index":0,"id":%q,"type":"function","function":{"name":%q,"arguments":%q}}]}`, id, tool, args), "null", "")
	}
	send(delta, "{}", stop, `,"usage":{"prompt_tokens":1000,"completion_tokens":10,"total_tokens":1010}`)
	send("[DONE]")
}
