package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
)

// callers keeps a connection for each of many callers, and uses no proxy.
var callers = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}}

// open makes a request with JSON, by default with the API's token. The caller must close the answer.
func open(ctx context.Context, method, url, body string, header http.Header) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}}
	maps.Copy(req.Header, header)
	resp, err := callers.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode >= http.StatusMultipleChoices {
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		return nil, errors.Join(fmt.Errorf("%s: %s: %s", url, resp.Status, text), err)
	}
	return resp.Body, nil
}

// call is open with the whole answer, which it decodes unless answer is nil.
func call(ctx context.Context, method, url, body string, header http.Header, answer any) error {
	r, err := open(ctx, method, url, body, header)
	if err != nil {
		return err
	}
	defer r.Close()
	text, err := io.ReadAll(r)
	if err != nil || answer == nil {
		return err
	}
	return json.Unmarshal(text, answer)
}
