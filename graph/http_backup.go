package graph

import (
	"io"
	"net/http"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// backup sends a backup of the fleet.
func (a *api) backup(w http.ResponseWriter, r *http.Request) {
	forbidden := callerOf(r.Context()).lacks("a backup", RoleAdmin)
	if a.deps.Backup == nil {
		forbidden = &model.Error{Code: model.Forbidden, Message: "only a running node can take a backup"}
	}
	if forbidden != nil {
		a.refuse(w, http.StatusForbidden, forbidden)
		return
	}
	// net/http notices a caller who leaves only once the body has ended.
	_, _ = io.Copy(io.Discard, io.LimitReader(r.Body, small))
	ctx, leave := a.takePlace(r.Context(), w, r, a.exports)
	if leave == nil {
		return
	}
	defer leave()
	w.Header().Set("Content-Type", "application/gzip")
	body := &begunWriter{Writer: patient{w, http.NewResponseController(w)}}
	switch err := a.deps.Backup(ctx, body, actorOf(ctx)); {
	case err == nil:
	case body.begun:
		a.breakOff(ctx, r, err)
	case errcode.Of(err) != nil:
		a.refuse(w, http.StatusServiceUnavailable, a.code.code(ctx, err, r.URL.Path))
	default:
		a.fail(w, r, model.Unavailablef("the backup failed: %v", err))
	}
}

// begunWriter notes that it is too late for an error status.
type begunWriter struct {
	io.Writer
	begun bool
}

func (w *begunWriter) Write(b []byte) (int, error) {
	w.begun = true
	return w.Writer.Write(b)
}
