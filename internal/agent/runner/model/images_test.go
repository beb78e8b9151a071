package model_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// picture begins as a PNG does.
func picture(n int) llm.Image {
	return llm.Image{MediaType: "image/png", Data: base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "\x89PNG\r\n\x1a\n%064d", n))}
}

func imagesIn(r modeltest.Request) (images []llm.Image) {
	for _, m := range r.Messages {
		images = append(images, m.Images...)
	}
	return images
}

// looksAt has a model call a tool so many times, and returns the last request that it accepts. More than room images
// overflow its context.
func looksAt(t *testing.T, api llm.API, chat bool, times, room int, result func(n int) (json.RawMessage, error)) (last modeltest.Request) {
	t.Helper()
	calls := 0
	server := modeltest.New(api, func(r modeltest.Request) modeltest.Answer {
		if len(imagesIn(r)) > room {
			return modeltest.Answer{Fault: modeltest.Overflow}
		}
		if last = r; calls < times {
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "look"}}}
		}
		return modeltest.Answer{Text: "Seen."}
	})
	does := func(string, json.RawMessage) (json.RawMessage, error) { calls++; return result(calls) }
	req := runner.Request{Tools: []tool.Tool{{Name: "look", Args: json.RawMessage(`{"type":"object"}`)}}}
	if _, err := (model.Model{Chat: server.Chat("m"), Task: "Look.", ChatStyle: chat}).Run(t.Context(), req, asks{do: does, fenced: func() bool { return false }}); err != nil {
		t.Fatalf("%s: %v; refused: %q", api, err, server.Refusals())
	}
	return last
}

var modelAPIs = []llm.API{llm.ChatCompletions, llm.Responses, llm.Anthropic}

// TestModelSeesImages: the images of a result reach the model as images, once, and other binary data does not.
func TestModelSeesImages(t *testing.T) {
	t.Parallel()
	one, two := picture(1), picture(2)
	sound := base64.StdEncoding.EncodeToString([]byte("ID3" + strings.Repeat("la", 40)))
	result := fmt.Appendf(nil, `{"content":[{"type":"text","text":"Sheet 9"},{"type":"image","mimeType":"image/jpeg","data":%q},`+
		`{"type":"audio","data":%q},{"type":"resource","resource":{"blob":%q}},{"type":"image","data":%[1]q}],"structuredContent":{"png":%[1]q}}`, one.Data, sound, two.Data)
	for _, api := range modelAPIs {
		for _, err := range []error{nil, &tool.ResultError{Text: "Sheet 9", Result: result}} {
			got := looksAt(t, api, false, 1, 20, func(int) (json.RawMessage, error) { return result, err })
			text := got.Last().Content
			if !slices.Equal(imagesIn(got), []llm.Image{one, two}) || !strings.Contains(text, "Sheet 9") || strings.Contains(text, one.Data) || strings.Contains(text, sound) {
				t.Errorf("%s, %v: it got %v and %s", api, err, imagesIn(got), text)
			}
		}
	}
}

// TestModelKeepsTheNewestImages: too many images for a provider, or for the context, cost the oldest and no text.
func TestModelKeepsTheNewestImages(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		chat       bool
		room, want int
	}{{false, 100, 11}, {false, 3, 2}, {true, 100, 11}, {true, 3, 2}} {
		got := looksAt(t, llm.Anthropic, c.chat, 22, c.room, func(n int) (json.RawMessage, error) {
			return fmt.Appendf(nil, `{"content":[{"type":"image","data":%q},{"type":"text","text":%q}]}`, picture(n).Data, strings.Repeat("row ", 500)), nil
		})
		images, first := imagesIn(got), got.Messages[2].Content
		if len(images) != c.want || images[c.want-1] != picture(22) || !strings.Contains(first, "left out") || strings.Contains(first, "shortened") {
			t.Errorf("%+v: it got %d images, and first %q", c, len(images), first)
		}
	}
}
