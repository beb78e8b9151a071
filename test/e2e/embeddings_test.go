package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestEmbeddingsEndpoint: a node asks the endpoint of its node file what a question means, with the key
// that the file has now.
func TestEmbeddingsEndpoint(t *testing.T) {
	t.Parallel()
	keys := make(chan string, 100)
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		keys <- r.Header.Get("Authorization")
		var asked struct{ Input []string }
		if json.NewDecoder(r.Body).Decode(&asked) != nil || len(asked.Input) < 2 {
			w.WriteHeader(http.StatusBadRequest) // a question; the search goes on without
			return
		}
		vectors := make([]string, len(asked.Input)) // the node asks for some before it asks any question
		for i := range vectors {
			vectors[i] = fmt.Sprintf(`{"index":%d,"embedding":[1,0]}`, i)
		}
		fmt.Fprintf(w, `{"data":[%s]}`, strings.Join(vectors, ","))
	}))
	defer endpoint.Close()
	key := fileOf(t, "key", "one\n")
	node := startNode(t, "run", "--node-id", "a", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", echoFile(t, 1),
		"--embeddings-url", endpoint.URL, "--embeddings-model", "m", "--embeddings-width", "2", "--embeddings-key-file", key)
	node.awaitHeld(0, 1, startLimit)
	node.must(nil, "send", fleettest.SeatName(0), "--data", `{"text":"Where is the boat?"}`, "--wait")
	for _, want := range []string{"one", "another"} {
		writeFile(t, key, want+"\n")
		asked := ""
		for range 20 { // a search does not wait long for the endpoint
			node.must(nil, "memory", "recall", fleettest.SeatName(0), "boat")
			select {
			case asked = <-keys:
			default:
			}
			if asked == "Bearer "+want {
				break
			}
		}
		if asked != "Bearer "+want {
			t.Errorf("the endpoint was asked with %q, want the key %q", asked, want)
		}
	}
	if code := node.stop(); code != exitcode.Fine {
		t.Errorf("got exit %d", code)
	}
}
