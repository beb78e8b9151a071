package model

import (
	"context"
	"encoding/base64"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// Limits of the files in one request, in bytes as they are sent.
const (
	maxFileText  = 256 << 10
	maxFileBytes = 28 << 20 // holds the largest file; Anthropic takes 32 MB
)

const fileTooLarge = "it does not fit your context"

// addFiles gives the user's messages in said the files of req, which must still have its Resume. They are sent with a
// message, but not encoded with it, so nothing that is stored holds them.
//
// A file of resumed work returns to the message that had it, since providers bind the model's reasoning, and their cache,
// to all that precedes it. Any other goes with the last message.
func addFiles(ctx context.Context, req runner.Request, said []llm.ChatMessage) error {
	last := len(said) - 1
	room, text, places := maxFileBytes, 0, placesOfMail(said[:last])
	for _, e := range req.AllMail() {
		at, placed := places[e.ID]
		if !placed {
			at = last
		}
		for _, a := range e.Attachments {
			f, err := readModelFile(ctx, req, a, room)
			if err != nil {
				return err
			}
			said[at].Files, room = append(said[at].Files, f), room-len(f.Data)
			if f.MediaType == "" { // the tokens of images and PDFs do not follow from their size
				text += len(f.Data)
			}
		}
	}
	if text == 0 {
		return nil
	}
	return meter.From(ctx).Expect(text)
}

// placesOfMail returns the index of the first message that shows each mail, by the mail's id.
func placesOfMail(said []llm.ChatMessage) map[string]int {
	places := map[string]int{}
	for i := range slices.Backward(said) {
		t := turnIn(&said[i])
		for _, e := range slices.Concat(t.Events, t.Resume.Results, t.Resume.Events) {
			places[e.ID] = i
		}
	}
	return places
}

// readModelFile returns a file as a model gets it in a request that has room for so many bytes.
func readModelFile(ctx context.Context, req runner.Request, a events.Attachment, room int) (llm.File, error) {
	data, leftOut, err := req.ReadFile(ctx, a)
	if err != nil || leftOut != "" {
		return llm.File{Name: a.Name, LeftOut: leftOut}, err
	}
	if f := modelFile(a.Name, a.Charset, data); len(f.Data) <= room {
		return f, nil
	}
	return llm.File{Name: a.Name, LeftOut: fileTooLarge}, nil
}

func modelFile(name, charset string, data []byte) llm.File {
	if mediaType := attach.Sniff(data); mediaType != "" {
		return llm.File{Name: name, MediaType: mediaType, Data: base64.StdEncoding.EncodeToString(data)}
	}
	if text, ok := attach.Text(data, charset); ok {
		return llm.File{Name: name, Data: abridge(text, maxFileText)}
	}
	return llm.File{Name: name, LeftOut: "you can read only PDFs, images in PNG, JPEG, GIF and WebP, and text; if it is text, the sender must save it as UTF-8"}
}

// fileWeight is about how many bytes of text take as many tokens as the file.
func fileWeight(f llm.File) int {
	if f.MediaType != "" && f.MediaType != llm.PDF { // an image's tokens hardly grow with its bytes
		return imageWeight + len(f.Data)>>10
	}
	return len(f.Data)
}

// requestSize is the same for messages with their images and files.
func requestSize(said []llm.ChatMessage) int {
	size := textSize(said)
	for _, m := range said {
		size += len(m.Images) * imageWeight
		for _, f := range m.Files {
			size += fileWeight(f)
		}
	}
	return size
}

// shrinkFile halves the largest file if it is a text, or else leaves it out, provided that it weighs more than the
// longest other text. It reports whether it did.
func shrinkFile(said []llm.ChatMessage, longest int) bool {
	var m *llm.ChatMessage
	at, heaviest := 0, max(longest, minAbridged)
	for i := range said {
		for j, f := range said[i].Files {
			if weight := fileWeight(f); weight > heaviest {
				m, at, heaviest = &said[i], j, weight
			}
		}
	}
	if m == nil {
		return false
	}
	m.Files = slices.Clone(m.Files)
	if f := &m.Files[at]; f.MediaType == "" {
		f.Data = abridge(f.Data, len(f.Data)/2)
	} else {
		*f = llm.File{Name: f.Name, LeftOut: fileTooLarge}
	}
	return true
}
