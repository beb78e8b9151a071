package client

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"
)

// GetFile returns the bytes of a file of the estate. Version 0 is the newest.
func (cl *Client) GetFile(ctx context.Context, path string, version int) ([]byte, error) {
	return cl.transfer(ctx, http.MethodGet, path, version, "", nil)
}

// PutFile stores a file in the estate, and returns the node's answer, which is JSON. version is the one to replace,
// or 0 for a new file; op is an optional idempotency key.
func (cl *Client) PutFile(ctx context.Context, path string, version int, op string, data []byte) ([]byte, error) {
	return cl.transfer(ctx, http.MethodPut, path, version, op, bytes.NewReader(data))
}

func (cl *Client) transfer(ctx context.Context, method, path string, version int, op string, body io.Reader) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, cl.timeout, errNoAnswer)
	defer cancel()
	resp, err := cl.send(ctx, method, "/files/"+path, url.Values{"version": {strconv.Itoa(version)}, "op": {op}}, body)
	if err != nil {
		return nil, err
	}
	answer, err := cl.whole(ctx, resp)
	if err == nil && resp.StatusCode != http.StatusOK {
		return nil, cl.refused(resp, answer)
	}
	return answer, err
}
