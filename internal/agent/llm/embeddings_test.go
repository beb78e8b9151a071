package llm_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// TestEmbed: vectors are taken in any order, and an answer that lacks one, or has one that is none, is
// refused whole.
func TestEmbed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name   string
		status int
		answer string
		err    string        // "" for fine
		later  bool          // the texts are not to blame
		after  time.Duration // that the endpoint asks for
	}{
		{"shuffled", 200, `{"data":[{"index":1,"embedding":[0,1]},{"index":0,"embedding":[1,0]}]}`, "", false, 0},
		{"one is missing", 200, `{"data":[{"index":1,"embedding":[0,1]}]}`, "1 vectors for 2 texts", false, 0},
		{"none", 200, `{"data":[]}`, "0 vectors for 2 texts", false, 0},
		{"a provider's failure", 200, `{"error":{"code":502,"message":"no provider"}}`, "no provider", true, 0},
		{"one twice", 200, `{"data":[{"index":1,"embedding":[0,1]},{"index":1,"embedding":[1,0]}]}`, "or twice", false, 0},
		{"one too many", 200, `{"data":[{"index":2,"embedding":[0,1]}]}`, "not asked for", false, 0},
		{"NaN", 200, `{"data":[{"index":0,"embedding":[NaN,1]},{"index":1,"embedding":[1,0]}]}`, "invalid character 'N'", false, 0},
		{"null", 200, `{"data":[{"index":0,"embedding":[null,1]},{"index":1,"embedding":[1,0]}]}`, "not a number", false, 0},
		{"no direction", 200, `{"data":[{"index":0,"embedding":[0,0]},{"index":1,"embedding":[1,0]}]}`, "differs from zero", false, 0},
		{"another width", 200, `{"data":[{"index":0,"embedding":[1,0,0]},{"index":1,"embedding":[1,0,0]}]}`, "embeddings.width is 2", true, 0},
		{"no end", 200, strings.Repeat(" ", 100_000), "more than", true, 0},
		{"a text is too long", 400, `{"error":{"message":"over 512 tokens"}}`, "over 512 tokens", false, 0},
		{"busy", 429, ``, "429", true, 7 * time.Second},
		{"another model", 404, `{"error":{"message":"no such model"}}`, "no such model", true, 7 * time.Second},
		{"broken", 500, `{"detail":"the text was: secret"}`, "500", true, 7 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				var asked struct {
					Model string
					Input []string
				}
				if err := json.NewDecoder(r.Body).Decode(&asked); err != nil || asked.Model != "m" || len(asked.Input) != 2 || r.Header.Get("Authorization") != "Bearer key" {
					t.Errorf("asked %+v with %v: %v", asked, r.Header, err)
				}
				w.Header().Set("Retry-After", "7")
				w.WriteHeader(c.status)
				_, _ = w.Write([]byte(c.answer))
			}))
			defer server.Close()
			e := llm.Embeddings{Endpoint: llm.Endpoint{URL: server.URL, Model: "m", Key: func() string { return "key" }}, Width: 2}
			vectors, err := e.Embed(t.Context(), []string{"a", "b"})
			if c.err == "" {
				if err != nil || len(vectors) != 2 || vectors[0].Values[0] != 127 || vectors[1].Values[1] != 127 || vectors[0].Model != "m" {
					t.Errorf("got %v, %v", vectors, err)
				}
				return
			}
			var later *llm.LaterError
			if err == nil || !strings.Contains(err.Error(), c.err) || strings.Contains(err.Error(), "secret") || errors.As(err, &later) != c.later {
				t.Fatalf("got %v, %v; want an error with %q", vectors, err, c.err)
			}
			if later != nil && later.After != c.after {
				t.Errorf("to be asked again after %v, want %v", later.After, c.after)
			}
		})
	}
}

// never does not answer.
type never struct{}

func (never) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// TestEmbedHangs: a caller who gives up says nothing about the endpoint; one who waits hears that it
// does not answer.
func TestEmbedHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		e := llm.Embeddings{Endpoint: llm.Endpoint{URL: "http://127.0.0.1/", Model: "m", Client: http.Client{Transport: never{}}}, Width: 2}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		if _, err := e.Embed(ctx, []string{"a"}); !errors.Is(err, context.DeadlineExceeded) || errors.As(err, new(*llm.LaterError)) || time.Since(began) != time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		if _, err := e.Embed(t.Context(), []string{"a"}); !errors.As(err, new(*llm.LaterError)) || time.Since(began) > time.Minute {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}
