package model_test

import (
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

// TestResumeKeepsFilesInTheirMessage: the conversation begins as it did, so the reasoning that is bound to it stays valid.
func TestResumeKeepsFilesInTheirMessage(t *testing.T) {
	t.Parallel()
	l := &scriptedModel{answers: []string{`{"content":"Done."}`}}
	m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: l}}}}
	run := func(req runner.Request) []llm.ChatMessage {
		if _, err := m.Run(t.Context(), runnertest.WithFiles(req, []byte("hello")), asks{fenced: func() bool { return false }}); err != nil {
			t.Fatal(err)
		}
		return l.last
	}
	mail := func(id string) []runner.TriggerEvent {
		return []runner.TriggerEvent{{ID: id, Attachments: []events.Attachment{{Name: id + ".txt"}, {Name: "film", LeftOut: "too long"}}}}
	}
	first := run(runner.Request{Events: mail("order")})[1].Content
	line, _, _ := strings.Cut(first, "\n")
	stored, _ := json.Marshal([]llm.ChatMessage{{Role: llm.User, Content: line + "\n"}})

	said := run(runner.Request{Events: mail("answer"), Resume: &runner.Resume{Events: mail("order"), Results: mail("unseen"), Messages: stored}})
	if said[1].Content != first || !strings.Contains(first, `"order.txt","text":"hello"`) || !strings.Contains(first, `{"attachment":"film","left_out":"too long"}`) {
		t.Errorf("the first message was %q, and is %q", first, said[1].Content)
	}
	if last := said[len(said)-1].Content; strings.Count(last, `"attachment":`) != 4 || strings.Contains(last, "order.txt") {
		t.Errorf("the last message is %q", last)
	}
}

func TestFilesOfAnEarlierResumeReturnToItsMessage(t *testing.T) {
	t.Parallel()
	mail := func(id string) []runner.TriggerEvent {
		return []runner.TriggerEvent{{ID: id, Attachments: make([]events.Attachment, 1)}}
	}
	req := runner.Request{Resume: &runner.Resume{Events: mail("order"), Results: mail("result")}}
	const line = `{"resume":{"events":[{"id":"order"}],"results":[{"id":"result"}]}}`
	said := []llm.ChatMessage{{Role: llm.User, Content: line}, {Role: llm.User}}
	if err := model.AddFiles(t.Context(), runnertest.WithFiles(req, []byte("hello")), said); err != nil || len(said[0].Files) != 2 {
		t.Errorf("got %+v, %v", said, err)
	}
}

func TestDroppedReasoningIsLogged(t *testing.T) {
	t.Parallel()
	endpoint := runnertest.Endpoint(func(r *http.Request) (*http.Response, error) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "stale") {
			return runnertest.Response(http.StatusBadRequest, `{"message":"Invalid signature in thinking block"}`), nil
		}
		return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
	})
	for stored, want := range map[string]bool{`[{"role":"assistant","content":"Hm.","signature":"stale"}]`: true, `[]`: false} {
		var log strings.Builder
		m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}, Log: slog.New(slog.NewTextHandler(&log, nil))}
		_, err := m.Run(t.Context(), runner.Request{Resume: &runner.Resume{Messages: []byte(stored)}}, asks{fenced: func() bool { return false }})
		if err != nil || strings.Contains(log.String(), "model_reasoning_dropped") != want {
			t.Errorf("%s: %v; logged %q", stored, err, &log)
		}
	}
}
