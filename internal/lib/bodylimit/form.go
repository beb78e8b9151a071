// Package bodylimit bounds what the body of a request costs before it is understood. The size of a body says little about
// that: decoders of forms and of JSON can take many times as much memory.
package bodylimit

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
)

// maxHeader bounds the header of a part, with what precedes it. The parser reads up to 4 KiB ahead, so a header that is
// longer by less than that may pass.
const maxHeader = 8 << 10

// What can be wrong with a form. Both are the sender's doing.
var (
	ErrLongHeader = errors.New("the header of a part is over 8 KiB; shorten the file's name")
	ErrBrokenForm = errors.New("the form is malformed, or did not arrive whole")
)

// A Form reads a multipart body. Package multipart alone takes 10 MiB for each header, and takes a body that ends within
// a header for a whole one.
type Form struct {
	body  formBody
	parts *multipart.Reader
}

// NewForm returns the form that body has.
func NewForm(body io.Reader, boundary string) *Form {
	f := &Form{body: formBody{from: body, last: []byte("--" + boundary + "--")}}
	f.parts = multipart.NewReader(&f.body, boundary)
	return f
}

// Next returns the next part, or io.EOF after the last. Other errors match ErrLongHeader or ErrBrokenForm. The previous
// part must have been read to its end.
func (f *Form) Next() (*Part, error) {
	f.body.inHeader, f.body.left = true, maxHeader
	part, err := f.parts.NextPart()
	f.body.inHeader = false
	switch {
	case f.body.tooLong:
		return nil, ErrLongHeader
	case err == nil:
		return &Part{part}, nil
	case err != io.EOF: // a wrapped EOF is a form that was cut off
		return nil, fmt.Errorf("%w: %w", ErrBrokenForm, err)
	case f.body.cutOff:
		return nil, ErrBrokenForm
	}
	return nil, io.EOF
}

// A Part is a field or a file.
type Part struct{ *multipart.Part }

// Read implements io.Reader. Its errors match ErrBrokenForm, which tells them from those of whatever stores the part.
func (p *Part) Read(b []byte) (int, error) {
	n, err := p.Part.Read(b)
	if err != nil && err != io.EOF { //nolint:errorlint // a reader returns io.EOF itself
		err = fmt.Errorf("%w: %w", ErrBrokenForm, err)
	}
	return n, err
}

// formBody is what the parser reads. It notes why a read failed, because the parser does not pass that on reliably.
type formBody struct {
	from io.Reader
	last []byte // the boundary that ends a form
	tail []byte // the newest bytes, at most as many as last has

	inHeader bool
	left     int // bytes that the header may still have

	tooLong bool
	cutOff  bool // the parser wanted more than there is, and the body does not end with last
}

func (b *formBody) Read(p []byte) (int, error) {
	if b.inHeader {
		if b.left == 0 {
			b.tooLong = true
			return 0, ErrLongHeader
		}
		p = p[:min(len(p), b.left)]
	}
	n, err := b.from.Read(p)
	if b.inHeader {
		b.left -= n
	}
	b.tail = append(b.tail, p[max(0, n-len(b.last)):n]...)
	b.tail = b.tail[max(0, len(b.tail)-len(b.last)):]
	switch {
	case err == io.EOF && n > 0: // the parser may need no more, and else asks again
		err = nil
	case err == io.EOF:
		b.cutOff = !bytes.Equal(b.tail, b.last)
	}
	return n, err
}
