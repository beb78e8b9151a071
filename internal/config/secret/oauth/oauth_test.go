package oauth_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/config/secret/oauth"
)

// endpoint is a token endpoint that needs no socket.
type endpoint http.HandlerFunc

func (e endpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	e(w, r)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

func client(refreshToken string, e endpoint) *oauth.Tokens {
	return oauth.NewTokens(oauth.Client{
		TokenURL: "https://login.example", ID: "id", Secret: "hunter2/hunter2", RefreshToken: refreshToken, Scopes: []string{"a", "b"}, Transport: e,
	})
}

func TestGrants(t *testing.T) {
	for refreshToken, want := range map[string][]string{
		"":      {"grant_type=client_credentials&scope=a+b", "grant_type=client_credentials&scope=a+b"},
		"first": {"grant_type=refresh_token&refresh_token=first", "grant_type=refresh_token&refresh_token=refresh-1"},
	} {
		var forms, got []string
		tokens := client(refreshToken, func(w http.ResponseWriter, r *http.Request) {
			form, _ := io.ReadAll(r.Body)
			forms = append(forms, string(form))
			fmt.Fprintf(w, `{"access_token": "access-%d", "refresh_token": "refresh-%[1]d"}`, len(forms))
		})
		for _, rejected := range []string{"", "", "access-1", "access-1"} {
			tokens.Reject(rejected)
			token, err := tokens.Get(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, token)
		}
		if !slices.Equal(forms, want) || !slices.Equal(got, []string{"access-1", "access-1", "access-2", "access-2"}) {
			t.Errorf("the requests %q gave %q", forms, got)
		}
		if text := tokens.Redact("access-1 access-2 refresh-2"); text != "[secret] [secret] [secret]" {
			t.Error(text)
		}
	}
}

func TestErrorsAreShortAndHaveNoSecrets(t *testing.T) {
	_, err := client("1//hunter3", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		io.Copy(w, r.Body)
		fmt.Fprint(w, " hunter2/hunter2 1//hunter3 ", strings.Repeat("x", 5000))
	}).Get(t.Context())
	if err == nil || strings.Contains(err.Error(), "hunter") || !strings.Contains(err.Error(), "400") || len(err.Error()) > 1000 {
		t.Error(err)
	}
}

func TestARefusalIsRepeatedDuringThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refusing := true
		tokens := oauth.NewTokens(oauth.Client{TokenURL: "https://login.example", Pause: time.Minute, Transport: endpoint(func(w http.ResponseWriter, _ *http.Request) {
			if refusing {
				w.WriteHeader(http.StatusTooManyRequests)
			}
			fmt.Fprint(w, `{"access_token": "a"}`)
		})})
		_, first := tokens.Get(t.Context())
		refusing = false
		if _, err := tokens.Get(t.Context()); err == nil || !errors.Is(err, first) {
			t.Errorf("%v, and then %v", first, err)
		}
		<-time.After(time.Minute)
		if _, err := tokens.Get(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

func TestAnEndpointThatHangsHoldsUpNoLaterCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hanging := true
		tokens := oauth.NewTokens(oauth.Client{TokenURL: "https://login.example", Pause: time.Minute, Transport: endpoint(func(w http.ResponseWriter, r *http.Request) {
			if hanging {
				<-r.Context().Done()
			}
			fmt.Fprint(w, `{"access_token": "a"}`)
		})})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, first := tokens.Get(ctx)
		hanging = false
		if _, err := tokens.Get(t.Context()); first == nil || err != nil {
			t.Errorf("%v, and then %v", first, err)
		}
	})
}

// Two requests at once would present one refresh token twice, for which servers revoke it.
func TestACallerWaitsForTheRequestUnderWayWhileItsContextLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests := make(chan struct{}, 2)
		tokens := client("first", func(w http.ResponseWriter, _ *http.Request) {
			requests <- struct{}{}
			<-time.After(time.Minute)
			fmt.Fprint(w, `{"access_token": "a"}`)
		})
		go tokens.Get(t.Context())
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := tokens.Get(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
		if _, err := tokens.Get(t.Context()); err != nil || len(requests) != 1 {
			t.Errorf("%d requests: %v", len(requests), err)
		}
	})
}

func TestOnlyTheNewestTokensAreKept(t *testing.T) {
	issued := 0
	tokens := client("", func(w http.ResponseWriter, _ *http.Request) {
		issued++
		fmt.Fprintf(w, `{"access_token": "access-%d"}`, issued)
	})
	for range 9 {
		token, _ := tokens.Get(t.Context())
		tokens.Reject(token)
	}
	if text := tokens.Redact("access-1 access-2"); text != "access-1 [secret]" {
		t.Error(text)
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	_, err := client("", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Host != "login.example" {
			t.Errorf("%s got the secret", r.URL.Host)
		}
		http.Redirect(w, r, "https://other.example", http.StatusTemporaryRedirect)
	}).Get(t.Context())
	if err == nil {
		t.Error("there is a token")
	}
}

func TestNoClientHasNoToken(t *testing.T) {
	if token, err := (*oauth.Tokens)(nil).Get(t.Context()); token != "" || err != nil {
		t.Error(token, err)
	}
}
