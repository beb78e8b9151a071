package graph

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/records"
)

// stalledDownloads is an estate whose downloads last until their callers leave.
type stalledDownloads struct{ estateService }

func (stalledDownloads) GetFile(ctx context.Context, _ string, _ int) (records.Result, []byte, error) {
	<-ctx.Done()
	return records.Result{}, nil, ctx.Err()
}

func (stalledDownloads) PutFile(context.Context, records.Request, []byte) (records.Result, error) {
	return records.Result{File: &records.File{}}, nil
}

func TestOneTokenGetsHalfOfTheTransfers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reader, admin = "reader-0123456789", "admin-0123456789"
		tokens, err := ParseTokens("tokens", "reader:"+reader+" read\nadmin:"+admin)
		if err != nil {
			t.Fatal(err)
		}
		h := New(Deps{Estate: stalledDownloads{}, Tokens: func() *Tokens { return tokens }, Log: slog.New(slog.DiscardHandler)})
		transfer := func(method, token string) *httptest.ResponseRecorder {
			w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), method, "/files/a.txt", strings.NewReader("a"))
			r.Header.Set("Authorization", "Bearer "+token)
			h.ServeHTTP(w, r)
			return w
		}
		for range maxTransfers {
			go transfer(http.MethodGet, reader)
		}
		synctest.Wait()
		if got := transfer(http.MethodPut, admin); got.Code != http.StatusOK {
			t.Errorf("the upload got %d %s", got.Code, got.Body)
		}
	})
}
