package mcpclient

import (
	"io"
	"net/http"
	"sync/atomic"
)

// roundTripOnce sends r without letting the transport replay it, and returns a *RefusedError if it was never sent.
//
// net/http replays a POST that may have arrived in two cases: on a reused HTTP/1 connection if it has an
// Idempotency-Key header, and after an HTTP/2 stream was reset with PROTOCOL_ERROR. Both need a second copy of the
// body, which is handed out only if nothing of the first was read. r must be the caller's own copy.
func roundTripOnce(transport http.RoundTripper, r *http.Request) (*http.Response, error) {
	if r.Method != http.MethodPost {
		return transport.RoundTrip(r)
	}
	body := &revocableBody{data: r.Body}
	r.Body = body
	r.GetBody = func() (io.ReadCloser, error) {
		if !body.revoke() {
			return nil, errDisconnected
		}
		body = &revocableBody{data: body.data}
		return body, nil
	}
	response, err := transport.RoundTrip(r)
	if err != nil && body.revoke() {
		return nil, &RefusedError{Err: err}
	}
	return response, err
}

// revocableBody is either read or revoked, never both. A flag would not do: a transport may still read a body after
// RoundTrip has returned.
type revocableBody struct {
	data  io.Reader
	state atomic.Int32
}

const (
	bodyUntouched = iota
	bodyRead
	bodyRevoked
)

func (b *revocableBody) settle(state int32) bool {
	return b.state.CompareAndSwap(bodyUntouched, state) || b.state.Load() == state
}

// revoke reports whether nothing of the body was read. If so, nothing will be.
func (b *revocableBody) revoke() bool { return b.settle(bodyRevoked) }

func (b *revocableBody) Read(p []byte) (int, error) {
	if !b.settle(bodyRead) {
		return 0, http.ErrBodyReadAfterClose
	}
	return b.data.Read(p)
}

func (*revocableBody) Close() error { return nil }
