package hook

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
)

const (
	smallBody   = 64 << 10 // a body up to this size always has room
	maxBuffered = 64 << 20 // all larger ones together
)

// readBody reads a body, and returns how much it added to s.buffered. It charges what has arrived and not what is
// announced, or three idle connections could take all the room.
func (s *Receiver) readBody(r *http.Request, limit int64) (body []byte, charged int64, _ *refusal) {
	var chunks [][]byte
	for size := int64(0); max(size, r.ContentLength) <= limit; {
		chunk, err := io.ReadAll(io.LimitReader(r.Body, smallBody))
		if err != nil {
			return nil, charged, &refusal{http.StatusBadRequest, errors.New("the body did not arrive whole in time")}
		}
		if len(chunk) == 0 {
			return bytes.Join(chunks, nil), charged, nil
		}
		chunks, size = append(chunks, chunk), size+int64(len(chunk))
		if size <= smallBody {
			continue
		}
		total := s.buffered.Add(size - charged)
		if charged = size; total > maxBuffered {
			return nil, charged, unavailable(errors.New("no room for another large body"))
		}
	}
	return nil, charged, &refusal{http.StatusRequestEntityTooLarge, fmt.Errorf("the body is over %d bytes", limit)}
}
