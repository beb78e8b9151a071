package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// SignIn returns the address of the node's console with a code that signs a browser in, once
// and within a minute.
func (cl *Client) SignIn(ctx context.Context) (url string, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, cl.timeout, errNoAnswer)
	defer cancel()
	resp, err := cl.send(ctx, http.MethodPost, "/session/code", nil, bytes.NewReader(nil))
	if err != nil {
		return "", err
	}
	body, err := cl.whole(ctx, resp)
	if err != nil {
		return "", err
	}
	var got struct{ Code string }
	if resp.StatusCode != http.StatusOK || json.Unmarshal(body, &got) != nil || got.Code == "" {
		return "", cl.refused(resp, body)
	}
	return fmt.Sprintf("%s/#%s", cl.base, got.Code), nil
}
