package llm_test

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// sendFiles returns the last request for a message with files. The endpoint refuses requests that have the text refused.
func sendFiles(t *testing.T, api llm.API, refused string, files ...llm.File) (body string) {
	t.Helper()
	s := modeltest.New(api, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "seen"} })
	s.NoStreams = true
	var plain *http.Request // which the server is known to take
	chat := s.Chat("m")
	chat.Client.Transport = transport(func(r *http.Request) (int, io.Reader) {
		sent, _ := io.ReadAll(r.Body)
		if plain == nil {
			plain = r.Clone(t.Context())
			plain.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(string(sent))), nil }
		}
		if body = string(sent); refused != "" && strings.Contains(body, refused) {
			return http.StatusBadRequest, strings.NewReader(`{"error":{"message":"invalid message format"}}`)
		}
		plain.Body, _ = plain.GetBody()
		response, _ := s.RoundTrip(plain)
		return response.StatusCode, response.Body
	})
	for _, files := range [][]llm.File{nil, files} {
		said := []llm.ChatMessage{{Role: llm.User, Content: "look", Files: files}}
		if _, err := chat.Answer(t.Context(), said, nil); err != nil {
			t.Fatal(err)
		}
		if stored, _ := json.Marshal(said); string(stored) != `[{"role":"user","content":"look"}]` {
			t.Errorf("the message is stored as %.200s", stored)
		}
	}
	return body
}

func expectIn(t *testing.T, body string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(body, part) {
			t.Errorf("the request lacks %s: %.1000s", part, body)
		}
	}
}

func TestFilesInEachProtocol(t *testing.T) {
	t.Parallel()
	files := []llm.File{
		{Name: "bill", MediaType: llm.PDF, Data: "UERG"}, {Name: "dent.png", MediaType: "image/png", Data: "UE5H"},
		{Name: "notes.txt", Data: "one\n\"}"}, {Name: "a.zip", LeftOut: "no archives"},
	}
	for api, want := range map[llm.API][2]string{
		llm.ChatCompletions: {
			`{"file":{"file_data":"data:application/pdf;base64,UERG","filename":"bill.pdf"},"type":"file"}`,
			`{"image_url":{"url":"data:image/png;base64,UE5H"},"type":"image_url"}`,
		},
		llm.Responses: {
			`{"file_data":"data:application/pdf;base64,UERG","filename":"bill.pdf","type":"input_file"}`,
			`{"detail":"auto","image_url":"data:image/png;base64,UE5H","type":"input_image"}`,
		},
		llm.Anthropic: {
			`{"source":{"data":"UERG","media_type":"application/pdf","type":"base64"},"type":"document"}`,
			`{"source":{"data":"UE5H","media_type":"image/png","type":"base64"},"type":"image"}`,
		},
	} {
		const text, unread = `{\"attachment\":\"notes.txt\",\"text\":\"one\\n\\\"}\"}`, `\",\"left_out\":\"you cannot read this file\"`
		expectIn(t, sendFiles(t, api, "", files...), want[0]+","+want[1], text, `a.zip\",\"left_out\":\"no archives`)
		expectIn(t, sendFiles(t, api, "UERG", files...), want[1], text, "bill"+unread, `dent.png\",\"shown_below_as_number\":1`)
		expectIn(t, sendFiles(t, api, "base64", files...), text, "bill"+unread, "dent.png"+unread)

		large := sendFiles(t, api, "", llm.File{Name: "photo", MediaType: "image/jpeg", Data: strings.Repeat("A", 11<<20)})
		if leftOut := strings.Contains(large, "too large for you"); leftOut != (api == llm.Anthropic) || leftOut != (len(large) < 1<<20) {
			t.Errorf("%s: a large image makes a request of %d bytes", api, len(large))
		}
	}
}
