package model

import (
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/toolresult"
)

// maxImageBytes bounds the images of one conversation, in bytes of base64. Anthropic and OpenAI accept that much.
const maxImageBytes = 16 << 20

// imageWeight is about how many bytes of text take as many tokens as an image.
const imageWeight = 6 << 10

func countImages(said []llm.ChatMessage) (n, size int) {
	for _, m := range said {
		for _, image := range m.Images {
			n, size = n+1, size+len(image.Data)
		}
	}
	return n, size
}

// limitImages keeps a conversation within the limits. It drops many images at once, because each change spoils the
// endpoint's cache.
func limitImages(said []llm.ChatMessage) {
	for n, size := countImages(said); n > toolresult.MaxImages || size > maxImageBytes; n, size = countImages(said) {
		halveImages(said)
	}
}

// halveImages drops the older half of a conversation's images, and reports whether there were any.
func halveImages(said []llm.ChatMessage) bool {
	n, _ := countImages(said)
	for i, left := 0, (n+1)/2; left > 0; i++ {
		if drop := min(left, len(said[i].Images)); drop > 0 {
			said[i].Images, left = slices.Clone(said[i].Images[drop:]), left-drop
			said[i].Content += fmt.Sprintf("\n[To fit your context, the first %d of this result's images are left out.]", drop)
		}
	}
	return n > 0
}
