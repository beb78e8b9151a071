package client

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Backup opens a backup of the node's fleet. The caller closes it.
func (cl *Client) Backup(ctx context.Context) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	alarm := time.AfterFunc(max(exportPatience, cl.timeout), func() { cancel(errNoAnswer) })
	resp, err := cl.send(ctx, http.MethodPost, "/backup", nil, nil)
	if err == nil && resp.StatusCode == http.StatusOK {
		// The node records the backup before it ends the answer, which may take an election.
		return &guarded{cl: cl.WithExtraTime(time.Minute), ctx: ctx, body: resp.Body, alarm: alarm, cancel: cancel}, nil
	}
	defer cancel(nil)
	defer alarm.Stop()
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxComplaint)) // what can be read of it
	var answer struct {
		Errors [1]struct {
			Message    string
			Extensions struct{ Refusal errcode.Code }
		}
	}
	_ = json.Unmarshal(body, &answer) // any other answer is explained below
	if e := answer.Errors[0]; e.Extensions.Refusal != "" {
		return nil, errcode.New(e.Extensions.Refusal, "%s", display.Text(e.Message))
	}
	return nil, cl.refused(resp, body)
}
