package audit

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/seat-tenure/tenure/events"
)

// Entry is one line of an export after the header.
type Entry struct {
	Line    int   // counted from 1, which is the header
	End     int64 // how many bytes of the export there are up to the line's end
	Message events.Message
	// Broken: the chain does not lead from the line before to this one. A line
	// was removed or added between them, or this one was altered.
	Broken bool
}

// LineError says that a line is not one of an export. The lines after it can
// still be read.
type LineError struct {
	Line int
	Err  error
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

func (e *LineError) Unwrap() error { return e.Err }

// Reader reads an export line by line.
type Reader struct {
	in     *bufio.Reader
	buf    []byte
	line   int
	end    int64 // of the line read last
	chain  chain
	header ExportHeader
	broken bool // the header's own chain does not hold
	inLine bool // the line read last was too long, and its rest is still unread
}

// NewReader reads the header. A *LineError means that r is no export that this
// build reads; any other error is the one of r.
func NewReader(r io.Reader) (*Reader, error) {
	in := &Reader{in: bufio.NewReaderSize(r, 64<<10)}
	line, broken, err := in.next()
	if errors.Is(err, io.EOF) {
		err = &LineError{1, errors.New("the file is empty")}
	}
	if err != nil {
		return nil, err
	}
	in.broken = broken
	if in.header, err = parseHeader(line); err != nil {
		return nil, &LineError{1, err}
	}
	return in, nil
}

// Header returns the header.
func (r *Reader) Header() ExportHeader { return r.header }

// End returns how many bytes there are up to the end of the line read last, or up to
// the place at which a line was found too long.
func (r *Reader) End() int64 { return r.end }

// Chain returns the chain value of the line read last.
func (r *Reader) Chain() string { return r.chain.String() }

// Next returns the next line, io.EOF after the last, a *LineError for a line
// that cannot be read (go on with the next), or the error of the reader below.
func (r *Reader) Next() (Entry, error) {
	line, broken, err := r.next()
	if err != nil {
		return Entry{Line: r.line}, err
	}
	m, err := ParseMessage(line)
	if err != nil {
		return Entry{Line: r.line}, &LineError{r.line, err}
	}
	return Entry{r.line, r.end, m, broken}, nil
}

// MessageOf reads a line of an export by itself. Its chain is not looked at.
func MessageOf(line []byte) (events.Message, error) {
	line, _, ok := detach(bytes.TrimSpace(line))
	if !ok {
		return events.Message{}, errors.New("the line does not end in its chain")
	}
	return ParseMessage(line)
}

// next reads a line, takes its chain off and says whether it is broken. The
// chain goes on from what the line says of itself, so that one altered line is
// one finding.
func (r *Reader) next() (line []byte, broken bool, err error) {
	for len(line) == 0 { // blank lines are not part of the chain
		if line, err = r.readLine(); err != nil {
			return nil, false, err
		}
	}
	line, stated, ok := detach(line)
	switch {
	case r.line == 1 && bytes.Contains(line, []byte("}\r{")):
		return nil, false, &LineError{r.line, errors.New("the lines end in CR alone; convert them to LF")}
	case ok:
	case r.line == 1 && (bytes.HasPrefix(line, []byte("\xff\xfe")) || bytes.HasPrefix(line, []byte("\xfe\xff"))):
		return nil, false, &LineError{r.line, errors.New("the file is UTF-16; convert it to UTF-8")}
	case r.line == 1 && bytes.HasPrefix(line, []byte("\x1f\x8b")):
		return nil, false, &LineError{r.line, errors.New("the file is compressed; unpack it with gunzip")}
	case !bytes.HasSuffix(r.buf, []byte("\n")):
		return nil, false, &LineError{r.line, errors.New("the file ends in the middle of the line")}
	default:
		return nil, false, &LineError{r.line, errors.New("it has no hash at its end, as all lines that `tenure event export` writes have")}
	}
	broken = stated != r.chain.next(line)
	r.chain = stated
	return line, broken, nil
}

// readLine returns the next line without white space around it; it is good until the
// next call. It refuses a long line without looking for its end, since most callers stop there.
func (r *Reader) readLine() ([]byte, error) {
	r.buf = r.buf[:0]
	for {
		part, err := r.in.ReadSlice('\n')
		r.end += int64(len(part))
		more := errors.Is(err, bufio.ErrBufferFull)
		if err != nil && !more && !errors.Is(err, io.EOF) {
			return nil, err
		}
		if r.inLine {
			r.inLine = more
			continue
		}

		r.buf = append(r.buf, part...)
		switch {
		case len(r.buf) > MaxLine+1:
			r.line++
			r.inLine = more
			return nil, &LineError{r.line, fmt.Errorf("longer than the %d bytes that a line may have", MaxLine)}
		case more:
			continue
		case len(r.buf) == 0:
			return nil, io.EOF
		}

		r.line++
		if r.line == 1 {
			r.buf = bytes.TrimPrefix(r.buf, []byte("\ufeff"))
		}

		return bytes.TrimSpace(r.buf), nil
	}
}
