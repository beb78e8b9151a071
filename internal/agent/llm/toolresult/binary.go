// Package toolresult turns the result of an MCP tool into what a language model can read.
package toolresult

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Limits of images. They are within what Anthropic and OpenAI accept.
const (
	MaxImages = 20
	maxImage  = 10 << 20 // bytes of base64
)

var dataURL = lazy.Regexp(`(data:[\w.+\\/-]+;base64,)(?:[A-Za-z0-9+=]|\\?/){256,}`)

// SplitBinary takes the images out of a tool's result, and replaces them and all other sounds and files with a note. As
// base64 they would fill the context and tell the model nothing.
func SplitBinary(result json.RawMessage) (text string, images []llm.Image) {
	var r struct {
		Content []struct {
			Data     json.RawMessage
			Resource struct{ Blob json.RawMessage }
		}
	}
	_ = json.Unmarshal(result, &r) // results of other shapes have no such parts
	for _, part := range r.Content {
		for _, encoded := range []json.RawMessage{part.Data, part.Resource.Blob} {
			if len(encoded) <= 32 || encoded[0] != '"' || !bytes.Contains(result, encoded) {
				continue
			}
			note := fmt.Appendf(nil, `"[about %d bytes of binary data, which you cannot see]"`, len(encoded)*3/4)
			if image, ok := imageIn(encoded); ok && len(images) < MaxImages {
				images = append(images, image)
				note = fmt.Appendf(nil, `"[image %d of this result]"`, len(images))
			}
			result = bytes.ReplaceAll(result, encoded, note) // structuredContent often has a copy
		}
	}
	return dataURL.ReplaceAllString(string(result), "${1}[binary data, which you cannot see]"), images
}

// imageIn decodes an image of a type that models take. The type comes from the data: servers mislabel it, and Anthropic
// then refuses the request.
func imageIn(encoded json.RawMessage) (_ llm.Image, ok bool) {
	var data []byte
	if len(encoded) > maxImage || json.Unmarshal(encoded, &data) != nil {
		return llm.Image{}, false
	}
	mediaType := http.DetectContentType(data)
	if !slices.Contains([]string{"image/png", "image/jpeg", "image/gif", "image/webp"}, mediaType) {
		return llm.Image{}, false
	}
	return llm.Image{MediaType: mediaType, Data: base64.StdEncoding.EncodeToString(data)}, true
}
