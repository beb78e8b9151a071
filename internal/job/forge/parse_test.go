package forge_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

func TestLocate(t *testing.T) {
	for _, c := range []struct{ api, url, want string }{
		{forge.GitHub, "https://github.com/a/b", "https://api.github.com"},
		{forge.GitHub, "https://acme.ghe.com/a/b.git", "https://api.acme.ghe.com"},
		{forge.GitHub, "https://github.com.example/a/b/", "https://github.com.example/api/v3"},
		{forge.Gitea, "http://git.example:3000/sub/path/a/b", "http://git.example:3000/sub/path/api/v1"},
	} {
		repo := events.RepositorySpec{API: c.api, URL: c.url}
		if got := forge.APIOf(repo); got != c.want || forge.Name(repo) != "a/b" {
			t.Errorf("%s: %s at %s, want a/b at %s", c.url, forge.Name(repo), got, c.want)
		}
	}
}

func FuzzLocate(f *testing.F) {
	f.Add("https://git.example/a/b")
	f.Add("https://git.example/a%2Fb")
	f.Fuzz(func(t *testing.T, url string) {
		if name := forge.Name(events.RepositorySpec{URL: url}); name != "" && strings.Count(name, "/") != 1 {
			t.Errorf("the name is %q", name)
		}
	})
}

func FuzzFailure(f *testing.F) {
	f.Add(`{"message": "no user has s3cret"}`, "60", "")
	f.Add(`<html>`, "soon", "99999999999999")
	f.Fuzz(func(t *testing.T, body, retryAfter, reset string) {
		message := forge.MessageOf([]byte(body), "s3cret")
		if strings.Contains(message, "s3cret") || len(message) > forge.MaxMessage {
			t.Errorf("the message is %q", message)
		}
		h := http.Header{"Retry-After": {retryAfter}, "X-Ratelimit-Reset": {reset}, "X-Ratelimit-Remaining": {"0"}}
		if wait := forge.LimitedFor(http.StatusTooManyRequests, h, message, time.Unix(1e9, 0)); wait <= 0 || wait > forge.MaxLimited+time.Second {
			t.Errorf("it waits for %v", wait)
		}
	})
}

func TestCacheIsBounded(t *testing.T) {
	if got := strings.Join(forge.Cached("a", "a", "b", "c", "d", "e", "e"), ""); got != "bcde" {
		t.Errorf("it keeps %s", got)
	}
}
