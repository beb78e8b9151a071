package turn_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/turn"
)

// pngStart returns what begins like a PNG, and has so many bytes more.
func pngStart(size int) []byte { return append([]byte("\x89PNG\r\n\x1a\n"), make([]byte, size)...) }

func TestFilesShareTheRoomOfARequest(t *testing.T) {
	t.Parallel()
	req := turn.Request{Events: []turn.TriggerEvent{{Attachments: make([]events.Attachment, 2)}}}
	said := make([]llm.ChatMessage, 1)
	if err := turn.AddFiles(t.Context(), req.WithFilesOf(pngStart(11<<20)), said); err != nil {
		t.Fatal(err)
	}
	if f := said[0].Files; f[0].Data == "" || f[1].Data != "" || f[1].LeftOut == "" {
		t.Errorf("the files have %d and %d bytes", len(f[0].Data), len(f[1].Data))
	}
}
