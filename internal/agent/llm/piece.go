package llm

import (
	"bytes"
	"encoding/json/jsontext"
	"slices"
	"strconv"
	"sync"
)

// A pieceReader decodes the events that carry nothing but a piece of text. Those are nearly all events of a stream, and
// package json takes several times as long for one. Its methods report false for whatever they do not expect. The event
// then goes to package json, so they may refuse anything, but must never read an event in another way.
type pieceReader struct {
	decoder jsontext.Decoder // it refuses repeated names and broken UTF-8
	data    bytes.Buffer
	text    []byte
	delta   object

	from, to int    // offsets of the event's joinable text; to is 0 if it has none, or a second text
	last     [2]int // offsets of the string that was read last
}

var pieceReaders = sync.Pool{New: func() any { return &pieceReader{delta: object{}} }}

// maxPieceEvent keeps large buffers out of the pool.
const maxPieceEvent = 4 << 10

func newPieceReader() *pieceReader { return pieceReaders.Get().(*pieceReader) }

// release ends the use of r, and of its delta.
func (r *pieceReader) release() {
	clear(r.delta)
	pieceReaders.Put(r)
}

// event reads data as one object; see object.
func (r *pieceReader) event(data []byte, member func(name []byte) bool) bool {
	if len(data) > maxPieceEvent {
		return false
	}
	r.to = 0
	r.data.Reset()
	r.data.Write(data)
	r.decoder.Reset(&r.data)
	return r.object(member) && r.decoder.InputOffset() == int64(len(data))
}

// object reads an object. member must read the value, and name is valid until it does.
func (r *pieceReader) object(member func(name []byte) bool) bool {
	if !r.token('{') {
		return false
	}
	for r.decoder.PeekKind() == '"' {
		name, err := r.decoder.ReadValue()
		if err != nil || !plainName(name[1:len(name)-1]) || !member(name[1:len(name)-1]) {
			return false
		}
	}
	return r.token('}')
}

// plainName reports whether a name has no other spelling. Package json decodes escapes, and ignores case.
func plainName(name []byte) bool {
	for _, c := range name {
		if c != '_' && (c < 'a' || c > 'z') {
			return false
		}
	}
	return true
}

func (r *pieceReader) token(kind jsontext.Kind) bool {
	token, err := r.decoder.ReadToken()
	return err == nil && token.Kind() == kind
}

func (r *pieceReader) null() bool { return r.token('n') }

func (r *pieceReader) skip() bool {
	_, err := r.decoder.ReadValue()
	return err == nil
}

func (r *pieceReader) string(to *string) bool {
	quoted, err := r.decoder.ReadValue()
	if err != nil || quoted.Kind() != '"' {
		return false
	}
	end := int(r.decoder.InputOffset())
	r.last = [2]int{end - len(quoted) + 1, end - 1}
	r.text, err = jsontext.AppendUnquote(r.text[:0], quoted)
	*to = string(r.text)
	return err == nil
}

func (r *pieceReader) int(to *int) bool {
	number, err := r.decoder.ReadValue()
	if err == nil {
		*to, err = strconv.Atoi(string(number))
	}
	return err == nil
}

// texts reads an object of strings into r.delta. It leaves out members that are null.
func (r *pieceReader) texts() bool {
	pieces := 0
	ok := r.object(func(name []byte) bool {
		key, text := "content", "" // without a copy of the usual name
		if string(name) != key {
			key = string(name)
		}
		if r.decoder.PeekKind() == 'n' {
			return r.null()
		}
		ok := r.string(&text)
		r.delta[key] = text
		if text != "" && key != "role" && key != "type" {
			pieces++
			r.from, r.to = r.last[0], r.last[1]
			if !slices.Contains(joinable, key) {
				r.to = 0
			}
		}
		return ok
	})
	if pieces != 1 {
		r.to = 0
	}
	return ok
}

// joinable are the members of a delta whose pieces add up in every protocol.
var joinable = []string{"content", "reasoning", "reasoning_content", "text", "thinking"}

// teach gives f the frame of the event that r has read, if it has one.
func (r *pieceReader) teach(f *frame, event []byte) {
	if r.to > 0 {
		f.learn(event, r.from, r.to)
	}
}

// chunk reads the chunk of a chat completion that has only r.delta, for the first choice.
func (r *pieceReader) chunk(data []byte) bool {
	choice := func(name []byte) bool {
		switch string(name) {
		case "delta":
			return r.texts()
		case "index":
			var index int
			return r.int(&index) && index == 0
		case "finish_reason", "native_finish_reason", "provider_specific_fields", "error", "usage":
			return r.null()
		}
		return r.skip()
	}
	return r.event(data, func(name []byte) bool {
		switch string(name) {
		case "choices":
			return r.token('[') && r.object(choice) && r.token(']')
		case "usage", "x_groq":
			return r.null()
		}
		return r.skip()
	})
}

// blockDelta reads an event of Anthropic that adds r.delta to the block with that index.
func (r *pieceReader) blockDelta(data []byte) (index int, ok bool) {
	var kind string
	ok = r.event(data, func(name []byte) bool {
		switch string(name) {
		case "type":
			return r.string(&kind)
		case "index":
			return r.int(&index)
		case "delta":
			return r.texts()
		case "message":
			return false
		}
		return r.skip()
	})
	return index, ok && kind == "content_block_delta"
}

// responseDelta reads an event of a response that has a piece, and neither an item nor the response.
func (r *pieceReader) responseDelta(data []byte) (kind, piece string, ok bool) {
	ok = r.event(data, func(name []byte) bool {
		switch string(name) {
		case "type":
			return r.string(&kind)
		case "delta":
			return r.string(&piece)
		case "item", "response":
			return false
		}
		return r.skip()
	})
	return kind, piece, ok
}
