package client_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
)

func TestANodeWithoutTheRouteIsTooOldToExportASender(t *testing.T) {
	for message, tooOld := range map[string]bool{"no such path; see the manual": true, "only a running node can export a sender": false} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprintf(w, `{"errors":[{"message":%q,"extensions":{"code":"BAD_REQUEST"}}]}`, message)
		}))
		t.Cleanup(node.Close)
		cl, err := client.New(node.URL, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(cl.Close)
		if _, err := cl.ExportSender(t.Context(), "kim"); err == nil || errors.As(err, new(*client.TooOldError)) != tooOld {
			t.Errorf("%s: got %v", message, err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := cl.ExportSender(ended, "kim"); err == nil || errors.As(err, new(*client.TooOldError)) {
			t.Errorf("without an answer: got %v", err)
		}
	}
}
