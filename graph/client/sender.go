package client

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
)

// ExportSender opens a zip archive of what the fleet stores about a sender. The caller closes it.
func (cl *Client) ExportSender(ctx context.Context, id string) (io.ReadCloser, error) {
	request, _ := json.Marshal(map[string]string{"id": id}) // strings always encode
	return cl.download(ctx, http.MethodPost, "/senders/export", bytes.NewReader(request))
}
