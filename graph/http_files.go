package graph

import (
	"context"
	"errors"
	"io"
	"maps"
	"mime"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	filesPath    = "/files/"
	maxTransfers = 8 // files in memory at once, half of them one token's; further requests wait
)

var fileStatus = map[errcode.Code]int{
	errcode.UnknownRecord: http.StatusNotFound, errcode.StaleVersion: http.StatusConflict,
	errcode.BeforeHistory: http.StatusGone, errcode.ObjectMissing: http.StatusGone,
	errcode.EstateFull: http.StatusInsufficientStorage, errcode.EstateNotServed: http.StatusServiceUnavailable,
}

// withFiles serves the estate's files in front of the mux, which would redirect a path with .. to another file.
func (a *api) withFiles(mux http.Handler) http.Handler {
	transfers := newGate(maxTransfers)
	files := a.only(a.authorize(func(w http.ResponseWriter, r *http.Request) {
		queued, cancel := context.WithTimeout(r.Context(), queryTimeout)
		defer cancel()
		leave := transfers.enter(queued)
		if leave == nil {
			a.fail(w, r, model.Unavailablef("too many files are being transferred: a node takes %d at once, and half from one token; try again", maxTransfers))
			return
		}
		defer leave()
		a.file(w, r)
	}), http.MethodGet, http.MethodHead, http.MethodPut)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, filesPath) {
			files(w, r)
		} else {
			mux.ServeHTTP(w, r)
		}
	})
}

func (a *api) file(w http.ResponseWriter, r *http.Request) {
	q, op, err := fileRequest(r)
	switch {
	case err != nil:
	case a.deps.Estate == nil:
		err = errNoEstate
	case r.Method == http.MethodPut:
		err = a.putFile(w, r, q)
	default:
		err = a.getFile(w, r, q)
	}
	if told := errcode.Of(err); told != nil && fileStatus[told.Code] != 0 {
		a.refuse(w, fileStatus[told.Code], a.code.code(r.Context(), estateError(err, op), r.URL.Path))
	} else if err != nil {
		a.fail(w, r, estateError(err, op))
	}
}

func fileRequest(r *http.Request) (q records.Request, op string, err error) {
	q, query := records.Request{Method: records.Put, ID: strings.TrimPrefix(r.URL.Path, filesPath)}, r.URL.Query()
	for name := range maps.Keys(query) {
		if name != "version" && name != "op" {
			return q, "", records.Invalid("query", "there is no parameter %.40q, only version and op", name)
		}
	}
	if version := query.Get("version"); version != "" {
		if q.Version, err = strconv.Atoi(version); err != nil {
			return q, "", records.Invalid("version", "%.40q is not a whole number", version)
		}
	}
	op, err = sign(r.Context(), &q, query.Get("op"))
	return q, op, err
}

func (a *api) putFile(w http.ResponseWriter, r *http.Request, q records.Request) error {
	if forbidden := callerOf(r.Context()).lacks("writing a file", RoleOperate); forbidden != nil {
		a.refuse(w, http.StatusForbidden, forbidden)
		return nil
	}
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, records.MaxFile))
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		a.refuse(w, http.StatusRequestEntityTooLarge, a.code.code(r.Context(), estateError(records.ErrFileTooLarge, ""), r.URL.Path))
		return nil
	}
	if err != nil {
		return model.Badf("body", "it did not arrive whole, and nothing was stored: %v", err)
	}
	res, err := a.deps.Estate.PutFile(r.Context(), q, data)
	if err == nil {
		a.answer(w, http.StatusOK, "application/json", res.Document(records.Put))
	}
	return err
}

// getFile never lets a browser render a file: an agent wrote it, and the console has the same origin.
func (a *api) getFile(w http.ResponseWriter, r *http.Request, q records.Request) error {
	res, data, err := a.deps.Estate.GetFile(r.Context(), q.ID, q.Version)
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(q.ID)}))
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'")
	h.Set("Content-Length", strconv.Itoa(len(data)))
	h.Set("Tenure-Version", strconv.Itoa(res.File.Version))
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
	_, _ = w.Write(data) // the caller notices a short body
	return nil
}
