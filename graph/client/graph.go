package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const graphPath = "/graphql"

// Codes of errors that the client acts on.
const (
	codeBadRequest  = "BAD_REQUEST"
	codeRefused     = "REFUSED"
	CodeUnavailable = "UNAVAILABLE"
	codeInternal    = "INTERNAL"
)

// APIError is one error of an answer. Its message is for people.
type APIError struct {
	Message    string `json:"message"`
	Path       []any  `json:"path"`
	Extensions struct {
		Code    string `json:"code"`
		Outcome string `json:"outcome"` // "unknown": a change may have been made
	} `json:"extensions"`
}

// codeFirst matches a refusal of the estate. Its code is moved to the end, where other refusals have theirs.
var codeFirst = lazy.Regexp(`^([A-Z_]{4,}): (.*)$`)

func (e *APIError) Error() string {
	said := display.Text(e.Message)
	switch e.Extensions.Code {
	case CodeUnavailable:
		return "the node cannot tell now: " + said
	case codeRefused:
		return "refused: " + codeFirst.ReplaceAllString(said, "$2 ($1)")
	case codeBadRequest:
		return "the node does not take this: " + said
	case codeInternal:
		return "the node failed: " + said
	}
	return said // BEFORE_HISTORY, TOO_COMPLEX and what is still to come
}

// answer is an answer of the API. Where Errors has an UNAVAILABLE field, Data has null.
type answer[T any] struct {
	Data   *T          `json:"data"`
	Errors []*APIError `json:"errors"`
}

// Ask sends a query to the node's API and returns its answer as a T. Fields that the node cannot
// tell now are nil, and Warn says why.
//
// If the node's schema lacks a name that the query uses, the error says that the node is too old.
func Ask[T any](ctx context.Context, cl *Client, query string, variables map[string]any) (T, error) {
	got, unseen, err := AskPart[T](ctx, cl, query, variables)
	if unseen != nil {
		cl.warn(unseen.Error())
	}
	return got, err
}

// AskPart is Ask, but returns as unseen why fields are missing.
func AskPart[T any](ctx context.Context, cl *Client, query string, variables map[string]any) (_ T, unseen, err error) {
	var none T
	ctx, cancel := context.WithTimeoutCause(ctx, cl.timeout, errNoAnswer)
	defer cancel()
	resp, body, err := cl.question(ctx, query, variables)
	if err != nil {
		return none, nil, err
	}
	var got answer[T]
	err = json.Unmarshal(body, &got)
	if old := cl.tooOld(got.Errors); old != nil {
		return none, nil, old
	}

	switch {
	case resp.StatusCode != http.StatusOK && (err != nil || !got.coded()):
		return none, nil, cl.refused(resp, body)
	case err == nil && got.partial():
		return *got.Data, joined(got.Errors), nil
	case err == nil && len(got.Errors) > 0:
		return none, nil, cl.denied(resp, joined(got.Errors))
	case err != nil || got.Data == nil:
		return none, nil, fmt.Errorf("%s is not a Tenure node, or runs another version; check --addr", cl.base)
	}
	return *got.Data, nil, nil
}

// question sends a query and returns the answer with its body read.
func (cl *Client) question(ctx context.Context, query string, variables map[string]any) (*http.Response, []byte, error) {
	text, err := json.Marshal(map[string]any{"query": query, "variables": variables})
	if err != nil {
		return nil, nil, err
	}
	resp, err := cl.send(ctx, http.MethodPost, graphPath, nil, bytes.NewReader(text))
	if err != nil {
		return nil, nil, err
	}
	body, err := cl.whole(ctx, resp)
	return resp, body, err
}

// coded says whether the answer has errors of the API itself.
func (a answer[T]) coded() bool {
	return len(a.Errors) > 0 && a.Errors[0].Extensions.Code != ""
}

// partial says whether only some fields of the answer are unavailable; callers show them as
// unknown. An answer that is unavailable as a whole does not count: its null would read as "there is
// no such thing".
func (a answer[T]) partial() bool {
	for _, e := range a.Errors {
		if e.Extensions.Code != CodeUnavailable || len(e.Path) < 2 {
			return false
		}
	}
	return a.Data != nil && len(a.Errors) > 0
}

// joined is all of the errors, each said once.
func joined(all []*APIError) error {
	if len(all) == 1 {
		return all[0]
	}
	var errs []error
	seen := map[string]bool{}
	for _, e := range all {
		if text := e.Error(); !seen[text] {
			seen[text] = true
			errs = append(errs, e)
		}
	}
	return errors.Join(errs...)
}
