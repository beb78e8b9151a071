// Package demo is the team of `tenure dev`: agents that follow a script instead of a model, and the printing
// press that one of them uses. They are programs like any other. The company document examples/acme/company.yaml
// names them, and they speak with the node as docs/reference/exec-protocol.md describes.
package demo

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// agent is one turn's conversation with the node.
type agent struct {
	in    *json.Decoder
	out   *json.Encoder
	log   io.Writer // shown by `tenure seat logs`
	calls int
}

// event is a mail that a turn is about.
type event struct {
	Type string          `json:"type"`
	Data json.RawMessage `json:"data"`

	Conversation string `json:"conversation"`
	Attachments  []struct {
		Name string `json:"name"`
	} `json:"attachments"`
}

// run does one turn as a script says.
func run(script script, in io.Reader, out, log io.Writer) error {
	a := &agent{in: json.NewDecoder(in), out: json.NewEncoder(out), log: log}
	var turn struct {
		Events []event `json:"events"`
		Resume struct {
			State any `json:"state"`
		} `json:"resume"`
	}
	if err := a.in.Decode(&turn); err != nil {
		return fmt.Errorf("read the turn: %w", err)
	}
	j := jobOf(turn.Events)
	if j.outcome != "" {
		j.task, _ = turn.Resume.State.(string)
	}
	// The tokens are made up, so that there is usage to look at.
	_, _ = a.call("charge", map[string]int{"input_tokens": 400 + len(j.text), "output_tokens": 50})
	reply, err := script(a, j)
	if err != nil {
		return a.out.Encode(map[string]string{"type": "failed", "why": err.Error()})
	}
	return a.out.Encode(map[string]any{"type": "done", "reply": reply})
}

// call has the node do something, and returns what came of it.
func (a *agent) call(tool string, args any) (json.RawMessage, error) {
	a.calls++
	if err := a.out.Encode(map[string]any{"type": "call", "id": strconv.Itoa(a.calls), "tool": tool, "args": args}); err != nil {
		return nil, err
	}
	var result struct {
		Type  string          `json:"type"`
		OK    bool            `json:"ok"`
		Value json.RawMessage `json:"value"`
		Error string          `json:"error"`
	}
	switch err := a.in.Decode(&result); {
	case err != nil:
		return nil, fmt.Errorf("read the result of %s: %w", tool, err)
	case result.Type == "fenced":
		return nil, errors.New("the seat has moved")
	case !result.OK:
		return nil, errors.New(result.Error)
	}
	return result.Value, nil
}

func (a *agent) send(to, text string) error {
	_, err := a.call("send", map[string]any{"to": to, "data": map[string]string{"text": text}})
	return err
}

func (a *agent) say(format string, args ...any) { fmt.Fprintf(a.log, format+"\n", args...) }

// job is what a turn is to do.
type job struct {
	text     string
	question bool     // another seat asks
	answer   bool     // to a question of this seat
	chore    string   // what a schedule asks for
	task     string   // the id of the task that the turn is about
	outcome  string   // of the approval that the turn waited for
	visitor  bool     // somebody writes in the web chat
	files    []string // the names of what was attached
}

// maxText is how long the text of a poster may be, in characters.
const maxText = 60

// jobOf makes one job of a turn's mail. People may send anything.
func jobOf(events []event) (j job) {
	var texts []string
	for _, e := range events {
		var data struct {
			Text     string          `json:"text"`
			Question string          `json:"question"`
			Reply    json.RawMessage `json:"reply"`
			Chore    string          `json:"chore"`
			Task     string          `json:"task"`
			Title    string          `json:"title"`
			Outcome  string          `json:"outcome"`
		}
		_ = json.Unmarshal(e.Data, &data) // other data is a text as it is
		j.visitor = strings.HasPrefix(e.Conversation, "web:")
		for _, file := range e.Attachments {
			j.files = append(j.files, file.Name)
		}
		text := data.Text
		switch {
		case e.Type == "job_finished":
			j.outcome = data.Outcome
		case data.Chore != "":
			j.chore, text = data.Chore, data.Chore
		case strings.HasPrefix(data.Task, "t-"):
			j.task, text = data.Task, data.Title
		case e.Type == "a2a_request":
			j.question = true
			_, text, _ = strings.Cut(data.Question, ": ")
		case e.Type == "a2a_message" && data.Question != "":
			j.answer = true // without a reply if there will be none
			_ = json.Unmarshal(data.Reply, &text)
		case text == "" && (string(e.Data) == "null" || string(e.Data) == "{}"):
			text = "hello"
		case text == "":
			text = string(e.Data)
		}
		texts = append(texts, text)
	}
	words := strings.Fields(strings.Join(texts, " "))
	j.text = shorten.Runes(strings.Join(words, " "), maxText, shorten.Ellipsis)
	return j
}
