package llm

import (
	"bytes"
	"unicode/utf8"
)

// A frame is an event without its piece of text. Most endpoints send a run of pieces in the same frame, and such a run
// means the same as one event with all of its text.
type frame struct {
	head, tail []byte // up to the opening quotation mark, and from the closing one; empty if there is no frame
	text       []byte // of the events that were held back
	joined     []byte // is used again
}

// maxHeld keeps a joined event within maxPieceEvent, unless its frame is unusually large.
const maxHeld = 2 << 10

// learn takes the frame of an event that has text from..to.
func (f *frame) learn(event []byte, from, to int) {
	f.head, f.tail = append(f.head[:0], event[:from]...), append(f.tail[:0], event[to:]...)
}

func (f *frame) forget() { f.head = f.head[:0] }

// hold reports whether an event is a plain piece in this frame. If so, it keeps the text for release.
func (f *frame) hold(event []byte) bool {
	rest, begins := bytes.CutPrefix(event, f.head)
	text, ends := bytes.CutSuffix(rest, f.tail)
	if len(f.head) == 0 || !begins || !ends || len(text) == 0 || len(f.text) > maxHeld ||
		bytes.IndexByte(text, '"') >= 0 || bytes.IndexByte(text, '\\') >= 0 || !utf8.Valid(text) {
		return false
	}
	f.text = append(f.text, text...)
	return true
}

// release returns the events that were held back as one, or nil if there are none. It is valid until the next call.
func (f *frame) release() []byte {
	if len(f.text) == 0 {
		return nil
	}
	f.joined = append(append(append(f.joined[:0], f.head...), f.text...), f.tail...)
	f.text = f.text[:0]
	return f.joined
}
