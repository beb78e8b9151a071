package mcpclient_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
	"github.com/seat-tenure/tenure/internal/config/secret/oauth"
)

// inProcess is a server that needs no socket.
type inProcess http.HandlerFunc

func (serve inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	serve(w, r)
	return w.Result(), nil
}

func TestARejectedTokenIsReplaced(t *testing.T) {
	issued := 0
	login := inProcess(func(w http.ResponseWriter, _ *http.Request) {
		issued++
		fmt.Fprintf(w, `{"access_token": "access-%d"}`, issued)
	})
	e := mcpclient.Endpoint{
		URL: "https://shop.example/mcp", Tokens: oauth.NewTokens(oauth.Client{TokenURL: "https://login.example", Transport: login}),
		Transport: inProcess(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer access-2" {
				w.WriteHeader(http.StatusUnauthorized)
			}
		}),
	}
	for _, want := range []int{http.StatusUnauthorized, http.StatusOK, http.StatusOK} {
		response, err := e.RoundTrip(httptest.NewRequest(http.MethodGet, e.URL, http.NoBody))
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("got %d, want %d", response.StatusCode, want)
		}
	}
}
