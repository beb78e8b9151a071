package webchat

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

const (
	maxBuffered = 8 * attach.MaxBytes // of all files that a node has in memory
	// maxAnonymous leaves room for signed-in users. All seats share the memory, so no seat's allowance changes it.
	maxAnonymous = maxBuffered * 4 / 5
	chunkSize    = 64 << 10
)

var errNoBuffer = errors.New("no room in memory for another file")

// buffers bounds the memory of uploads. It counts what has arrived and not what is announced, so a form that hangs takes
// no room from others. A file grows only while it leaves as much free as it has, so the largest are refused first.
type buffers struct{ used atomic.Int64 }

// read reads a file to its end, or until it is over attach.MaxBytes, while all files have less than limit. The caller must
// release size, also after an error.
func (b *buffers) read(file io.Reader, limit int64) (chunks net.Buffers, size int64, _ error) {
	for size <= attach.MaxBytes {
		chunk, err := io.ReadAll(io.LimitReader(file, chunkSize))
		if err != nil || len(chunk) == 0 {
			return chunks, size, err
		}
		chunks, size = append(chunks, chunk), size+int64(len(chunk))
		if free := limit - b.used.Add(int64(len(chunk))); size > free {
			return nil, size, errNoBuffer
		}
	}
	return chunks, size, nil
}

func (b *buffers) release(size int64) { b.used.Add(-size) }

// attachFile counts a file once it has arrived whole, and then stores it. A file that is stored stays counted even if the
// rest of its form fails, or a visitor could fill the store for free. For that reason too, the message is counted with
// its first file.
func (s *Server) attachFile(ctx context.Context, r *request, v Visitor, mail *events.Mail, part *bodylimit.Part) *refusal {
	name := strings.ReplaceAll(part.FileName(), "%22", `"`) // as browsers write a quote
	mediaType := part.Header.Get("Content-Type")
	limit := int64(maxAnonymous)
	if v.User {
		limit = maxBuffered
	}
	chunks, size, err := s.buffers.read(part, limit)
	defer s.buffers.release(size)
	switch {
	case errors.Is(err, errNoBuffer):
		return unavailable(err)
	case err != nil:
		return badForm(err)
	case size > attach.MaxBytes:
		attach.LeaveOut(mail, name, mediaType, -1, attach.TooLarge)
		return leftOut(r.words, *mail)
	}
	more := count{Bytes: size}
	if len(mail.Attachments) == 0 {
		more.Messages = 1
	}
	refused := s.charge(ctx, r, v, more)
	if refused != nil {
		return refused
	}
	if err := s.deps.Files.Add(ctx, mail, name, mediaType, &chunks); err != nil {
		refused = unavailable(err)
	} else {
		refused = leftOut(r.words, *mail)
	}
	if refused != nil {
		_ = s.charge(ctx, r, v, count{Bytes: -size}) // if the refund fails, the file counts until the day ends
	}
	return refused
}

// leftOut returns a refusal if the mail's last file was not stored. Only the visitor is told its name, since the node
// log outlives an erasure.
func leftOut(words texts.Set, mail events.Mail) *refusal {
	file := mail.Attachments[len(mail.Attachments)-1]
	left := errors.New("a file was not accepted: " + file.LeftOut)
	because := func(reason texts.Key) *refusal {
		message := words.Get(texts.FileRefused, "name", strconv.Quote(file.Name), "reason", words.Get(reason))
		return &refusal{status: http.StatusRequestEntityTooLarge, message: message, cause: left}
	}
	switch file.LeftOut {
	case "":
		return nil
	case attach.TooLarge:
		return because(texts.ReasonTooLarge)
	case attach.TooMany:
		return because(texts.ReasonTooMany)
	case attach.OverAllowance:
		return &refusal{status: http.StatusTooManyRequests, text: texts.NoMoreFiles, cause: left}
	default:
		return &refusal{status: http.StatusRequestEntityTooLarge, text: texts.NoFilesNow, cause: left}
	}
}

// badForm words an error of bodylimit.Form.
func badForm(err error) *refusal {
	if errors.Is(err, bodylimit.ErrLongHeader) {
		return &refusal{status: http.StatusRequestEntityTooLarge, text: texts.FileNameTooLong, cause: err}
	}
	return &refusal{status: http.StatusBadRequest, text: texts.FilesBroken, cause: bodylimit.ErrBrokenForm} // err can quote the form
}
