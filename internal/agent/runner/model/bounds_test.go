package model_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

// pngStart returns what begins like a PNG, and has so many bytes more.
func pngStart(size int) []byte { return append([]byte("\x89PNG\r\n\x1a\n"), make([]byte, size)...) }

func TestFilesShareTheRoomOfARequest(t *testing.T) {
	t.Parallel()
	req := runner.Request{Events: []runner.TriggerEvent{{Attachments: make([]events.Attachment, 2)}}}
	said := make([]llm.ChatMessage, 1)
	if err := model.AddFiles(t.Context(), runnertest.WithFiles(req, pngStart(11<<20)), said); err != nil {
		t.Fatal(err)
	}
	if f := said[0].Files; f[0].Data == "" || f[1].Data != "" || f[1].LeftOut == "" {
		t.Errorf("the files have %d and %d bytes", len(f[0].Data), len(f[1].Data))
	}
}

func TestTheFileWithTheMostTokensGivesWay(t *testing.T) {
	said := []llm.ChatMessage{{Files: []llm.File{
		{Name: "photo", MediaType: "image/png", Data: strings.Repeat("a", 2<<20)},
		{Name: "manual", MediaType: llm.PDF, Data: strings.Repeat("a", 1<<20)},
		{Name: "note", Data: strings.Repeat("a", 100<<10)},
	}}}
	shrunk := model.ShrinkFile(said, 0)
	if f := said[0].Files; !shrunk || f[0].LeftOut != "" || f[1].LeftOut == "" || len(f[2].Data) != 100<<10 {
		t.Errorf("shrunk: %t; the files have %d, %d and %d bytes", shrunk, len(f[0].Data), len(f[1].Data), len(f[2].Data))
	}
}
