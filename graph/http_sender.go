package graph

import (
	"encoding/json"
	"io"
	"net/http"

	"github.com/seat-tenure/tenure/graph/model"
)

// exportSender sends what an erasure of a sender would find, as a zip archive. The sender is named in the body, since
// proxies log addresses.
func (a *api) exportSender(w http.ResponseWriter, r *http.Request) {
	forbidden := callerOf(r.Context()).lacks("the export of a sender", RoleAdmin)
	if a.deps.ExportSender == nil {
		forbidden = &model.Error{Code: model.Forbidden, Message: "only a running node can export a sender"}
	}
	if forbidden != nil {
		a.refuse(w, http.StatusForbidden, forbidden)
		return
	}
	var asked struct{ ID string }
	request, err := io.ReadAll(io.LimitReader(r.Body, small))
	if err != nil || json.Unmarshal(request, &asked) != nil {
		a.fail(w, r, badBody(`write {"id": "email:ada@example.org"}`))
		return
	}
	if err := line("id", asked.ID, maxConversation); err != nil {
		a.fail(w, r, err)
		return
	}
	ctx, leave := a.takePlace(r.Context(), w, r, a.exports)
	if leave == nil {
		return
	}
	defer leave()
	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Cache-Control", "no-store")
	body := &begunWriter{Writer: patient{w, http.NewResponseController(w)}}
	switch err := a.deps.ExportSender(ctx, body, asked.ID); {
	case err == nil:
		a.deps.Log.Info("sender_exported", "actor", actorOf(ctx))
	case body.begun:
		a.breakOff(ctx, r, err)
	default:
		a.fail(w, r, err)
	}
}
