package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"
)

const eventsPath = "/events"

// exportPatience is how long a node may take before the first line of an export: it reads the whole
// log first, since the header describes the lines. After that --timeout bounds each silence.
const exportPatience = 30 * time.Minute

// Export opens an export of the log's history, see package audit: of all streams but the seats' mail.
// The caller closes it.
func (cl *Client) Export(ctx context.Context) (io.ReadCloser, error) {
	return cl.download(ctx, http.MethodGet, eventsPath, nil)
}

// download opens an answer for which the node has to read the event log first.
func (cl *Client) download(ctx context.Context, method, path string, request io.Reader) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	alarm := time.AfterFunc(max(exportPatience, cl.timeout), func() { cancel(errNoAnswer) })
	body, err := cl.stream(ctx, method, path, nil, request)
	if err != nil {
		alarm.Stop()
		cancel(nil)
		return nil, err
	}
	return &guarded{cl: cl, ctx: ctx, body: body, alarm: alarm, cancel: cancel}, nil
}

// guarded is a body whose errors are sentences. With an alarm, every part of it must come in time.
type guarded struct {
	cl     *Client
	ctx    context.Context // of the request that the body answers
	body   io.ReadCloser
	alarm  *time.Timer // nil: silence is no fault
	cancel context.CancelCauseFunc
}

func (g *guarded) Read(p []byte) (int, error) {
	n, err := g.body.Read(p)
	if n > 0 && g.alarm != nil {
		g.alarm.Reset(g.cl.timeout)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		err = g.cl.explain(g.ctx, err)
	}
	return n, err
}

func (g *guarded) Close() error {
	if g.alarm != nil {
		g.alarm.Stop()
	}
	g.cancel(nil)
	defer g.cl.Close()
	return g.body.Close()
}

// open opens an answer that may go on for ever. Silence is not an error, since there may be nothing to
// tell; TCP keep-alives find a peer that is gone.
func (cl *Client) open(ctx context.Context, path string, query url.Values) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	alarm := time.AfterFunc(cl.timeout, func() { cancel(errNoAnswer) }) // for the head of the answer
	body, err := cl.stream(ctx, http.MethodGet, path, query, nil)
	if !alarm.Stop() && err == nil {
		err = errors.Join(cl.explain(ctx, errNoAnswer), body.Close())
	}
	if err != nil {
		cancel(nil)
		return nil, err
	}
	return &guarded{cl: cl, ctx: ctx, body: body, cancel: cancel}, nil
}

func (cl *Client) stream(ctx context.Context, method, path string, query url.Values, request io.Reader) (io.ReadCloser, error) {
	resp, err := cl.send(ctx, method, path, query, request)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		defer resp.Body.Close()
		body, _ := io.ReadAll(io.LimitReader(resp.Body, maxComplaint)) // what can be read of it
		return nil, cl.refused(resp, body)
	}
	return resp.Body, nil
}
