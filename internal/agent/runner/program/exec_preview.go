package program

import (
	"encoding/json"
	"errors"

	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// Lines that a program may write at any time of a turn. They are previews, and get no answer.
const (
	LineText  = "text"
	LineReset = "reset"
)

// decodePreview returns what counts of a text or reset line.
func decodePreview(l Line) (Line, error) {
	if l.Type == LineReset {
		return Line{Type: LineReset}, nil
	}
	if len(l.Text) == 0 || l.Text[0] != '"' {
		return Line{}, errors.New(`a text line needs a "text" that is a string`)
	}
	return Line{Type: LineText, Text: l.Text}, nil
}

func (l Line) isPreview() bool { return l.Type == LineText || l.Type == LineReset }

// show passes a preview on. It does not block.
func (l Line) show(to *preview.Writer) {
	if l.Type == LineReset {
		to.Reset()
		return
	}
	var piece string
	_ = json.Unmarshal(l.Text, &piece) // decodePreview has checked it
	to.Text(piece)
}
