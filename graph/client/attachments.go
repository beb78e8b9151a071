package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"mime/multipart"
	"net/http"
	"net/url"
	"time"
)

// uploadTime is added to the timeout for each file, as a node allows it.
const uploadTime = 3 * time.Minute

// Upload is a file to send with mail. The node tells its type from its name and content.
type Upload struct {
	Name string
	Data []byte
}

// SendFiles sends mail with attachments under an id, and returns the node's answer, which is JSON. query has the
// parameters of POST /seats/HANDLE/mail. The request does not wait for the turn.
func (cl *Client) SendFiles(ctx context.Context, handle, id string, query url.Values, data json.RawMessage, files []Upload) ([]byte, error) {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	err := form.WriteField("data", string(data))
	for _, f := range files {
		part, failed := form.CreateFormFile("file", f.Name)
		if failed == nil {
			_, failed = part.Write(f.Data)
		}
		err = errors.Join(err, failed)
	}
	if err = errors.Join(err, form.Close()); err != nil {
		return nil, err
	}
	cl = cl.WithExtraTime(time.Duration(len(files)) * uploadTime)
	ctx, cancel := context.WithTimeoutCause(ctx, cl.timeout, errNoAnswer)
	defer cancel()
	header := http.Header{"Content-Type": {form.FormDataContentType()}, "Idempotency-Key": {id}}
	resp, err := cl.sendWith(ctx, header, http.MethodPost, "/seats/"+handle+"/mail", query, &body)
	if err != nil {
		return nil, err
	}
	answer, err := cl.whole(ctx, resp)
	if err == nil && resp.StatusCode != http.StatusAccepted {
		return nil, cl.refused(resp, answer)
	}
	return answer, err
}
