package llm

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// PDF is the media type of the only documents that all protocols take.
const PDF = "application/pdf"

// maxAnthropicImage is in bytes of base64. Bedrock and Google Cloud take half of it, and say so. The other protocols
// limit only the whole request.
const maxAnthropicImage = 10 << 20

// File is an image, a PDF or a text that came with a user's message. The model is told the name of each, and of those
// that it does not get.
type File struct {
	Name      string
	MediaType string // "" for a text
	Data      string // the text, or else the bytes in base64
	LeftOut   string // why the model does not get it
}

// keepFiles adds a line about each file to the message's text, and leaves in Files only what follows that as parts.
func (m *ChatMessage) keepFiles(api API, takesImages, takesPDFs bool, refusedImages []string) {
	if len(m.Files) == 0 {
		return
	}
	var lines strings.Builder
	lines.WriteString(strings.TrimRight(m.Content, "\n") + "\n")
	enc := plainjson.NewEncoder(&lines) // as JSON, a sender's words cannot pass for ours
	var parts []File
	for _, f := range m.Files {
		line := struct {
			Name    string  `json:"attachment"`
			Text    *string `json:"text,omitempty"`
			Part    int     `json:"shown_below_as_number,omitempty"`
			LeftOut string  `json:"left_out,omitempty"`
		}{Name: f.Name}
		switch image := slices.Contains(imageFormat, f.MediaType); {
		case f.LeftOut != "":
			line.LeftOut = f.LeftOut
		case f.MediaType == "":
			line.Text = &f.Data
		case image && api == Anthropic && len(f.Data) > maxAnthropicImage:
			line.LeftOut = "the image is too large for you"
		case image && slices.Contains(refusedImages, f.Data):
			line.LeftOut = "the image is too large for you, or damaged"
		case image && takesImages, f.MediaType == PDF && takesPDFs:
			parts = append(parts, f)
			line.Part = len(parts)
		default:
			line.LeftOut = "you cannot read this file"
		}
		_ = enc.Encode(line) // strings always encode
	}
	m.Content, m.Files, m.written = lines.String(), parts, nil
}

func withParts(parts []object, files []File, part func(File) object) []object {
	for _, f := range files {
		parts = append(parts, part(f))
	}
	return parts
}

func (f File) url() string { return Image{f.MediaType, f.Data}.url() }

// pdfName has the ending by which endpoints tell the type.
func (f File) pdfName() string { return strings.TrimSuffix(f.Name, ".pdf") + ".pdf" }

func (f File) completionPart() object {
	if f.MediaType == PDF {
		return object{"type": "file", "file": object{"filename": f.pdfName(), "file_data": f.url()}}
	}
	return object{"type": "image_url", "image_url": object{"url": f.url()}}
}

func (f File) responsePart() object {
	if f.MediaType == PDF {
		return object{"type": "input_file", "filename": f.pdfName(), "file_data": f.url()}
	}
	return object{"type": "input_image", "image_url": f.url(), "detail": "auto"}
}

func (f File) anthropicBlock() object {
	source := object{"type": "base64", "media_type": f.MediaType, "data": f.Data}
	if f.MediaType == PDF {
		return object{"type": "document", "source": source}
	}
	return object{"type": "image", "source": source}
}
