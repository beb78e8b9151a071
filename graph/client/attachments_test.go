package client_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph/client"
)

func TestNoFileGoesToAnOlderNode(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/graphql" {
			t.Errorf("the node got a request for %s", r.URL.Path)
		}
		w.Header().Set(level.Header, "2")
		_, _ = io.WriteString(w, `{"data":{"__typename":"Query"}}`)
	}))
	defer node.Close()
	cl, err := client.New(node.URL, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	if _, err := cl.SendFiles(t.Context(), "desk", "m", nil, []byte("{}"), []client.Upload{{Name: "a"}}); !errors.As(err, new(*client.TooOldError)) {
		t.Errorf("got %v", err)
	}
}
