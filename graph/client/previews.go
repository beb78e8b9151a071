package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/tmaxmax/go-sse"
)

// maxEvent bounds a server-sent event. The text of a preview is at most 1 MiB, before JSON escapes it.
const maxEvent = 8 << 20

// OthersID returns the node's refusal if a mail's id belongs to another sender, conversation or content. Any other error means that
// this is not known, as when the node has no result under the id. content is the mailid.ContentOf the mail, or "".
func (cl *Client) OthersID(ctx context.Context, handle, id, from, conversation, content string, follow bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, cl.timeout, errNoAnswer)
	defer cancel()

	// The id is one escaped segment, or the node would redirect one such as a//b to another mail.
	route := "/seats/" + handle + "/completions/"
	address := *cl.base
	address.RawPath = address.EscapedPath() + route + strings.ReplaceAll(url.PathEscape(id), ".", "%2E")
	address.Path += route + id
	exact := *cl
	exact.base = &address

	query := ownerQuery(from, conversation)
	query.Set("follow", strconv.FormatBool(follow))
	resp, err := exact.sendWith(ctx, http.Header{mailid.ContentHeader: {content}}, http.MethodGet, "", query, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxComplaint)) // what can be read of it
	if resp.StatusCode == http.StatusOK {
		return nil
	}

	return cl.refused(resp, body)
}

func ownerQuery(from, conversation string) url.Values {
	query := url.Values{"conversation": {conversation}}
	if from != "" {
		query.Set("from", from)
	}

	return query
}

// OwnPreviews is Previews, but shows none of another sender's or conversation's mail with that id.
func (cl *Client) OwnPreviews(ctx context.Context, handle, id, from, conversation string, follow bool, fn func(name string, data []byte)) error {
	return cl.previews(ctx, handle, id, ownerQuery(from, conversation), follow, fn)
}

// Previews calls fn with the name and the JSON data of each server-sent event about a mail's turn, until the last. With
// follow, that is the end of the work.
func (cl *Client) Previews(ctx context.Context, handle, id string, follow bool, fn func(name string, data []byte)) error {
	return cl.previews(ctx, handle, id, url.Values{}, follow, fn)
}

func (cl *Client) previews(ctx context.Context, handle, id string, query url.Values, follow bool, fn func(name string, data []byte)) error {
	route := "/seats/" + handle + "/completions/" + id
	if path.Clean(route) != route { // the node would redirect to another mail
		return errors.New("this id cannot be part of a path")
	}

	query.Set("stream", "true")
	query.Set("follow", strconv.FormatBool(follow))
	body, err := cl.open(ctx, route, query)
	if err != nil {
		return err
	}
	defer body.Close()

	for event, err := range sse.Read(body, &sse.ReadConfig{MaxEventSize: maxEvent}) {
		if err != nil {
			return err
		}
		fn(event.Type, []byte(event.Data))
	}

	return nil
}
