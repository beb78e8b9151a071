package graph_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/graph"
)

// stalledDownloads is an estate whose downloads last until their callers leave.
type stalledDownloads struct{ graph.EstateService }

func (stalledDownloads) GetFile(ctx context.Context, _ string, _ int) (records.Result, []byte, error) {
	<-ctx.Done()
	return records.Result{}, nil, ctx.Err()
}

func (stalledDownloads) PutFile(context.Context, records.Request, []byte) (records.Result, error) {
	return records.Result{File: &records.File{}}, nil
}

func TestOneTokenGetsHalfOfTheTransfers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deps := newWorld().deps(t)
		deps.Estate = stalledDownloads{}
		deps.Tokens = tokens(t, "ann:"+annsToken+" admin", "reader:"+readersToken+" read")
		h := graph.New(deps)
		transfer := func(method, token string) *httptest.ResponseRecorder {
			w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), method, "/files/a.txt", strings.NewReader("a"))
			r.Header.Set("Authorization", "Bearer "+token)
			h.ServeHTTP(w, r)
			return w
		}
		for range 20 {
			go transfer(http.MethodGet, readersToken)
		}
		synctest.Wait()
		if got := transfer(http.MethodPut, annsToken); got.Code != http.StatusOK {
			t.Errorf("the upload got %d %s", got.Code, got.Body)
		}
	})
}
