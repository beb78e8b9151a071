package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
)

// ExportSender opens a zip archive of what the fleet stores about a sender. The caller closes it.
func (cl *Client) ExportSender(ctx context.Context, id string) (io.ReadCloser, error) {
	request, _ := json.Marshal(map[string]string{"id": id}) // strings always encode
	archive, err := cl.download(ctx, http.MethodPost, "/senders/export", bytes.NewReader(request))
	if e, ok := errors.AsType[*APIError](err); ok && strings.HasPrefix(e.Message, "no such path;") {
		return nil, &TooOldError{addr: cl.base.String(), lacks: "/senders/export", cause: err}
	}
	return archive, err
}
