// Package signintest is an OpenID Connect provider in memory, whose answers a test can spoil.
package signintest

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"golang.org/x/oauth2"
)

// The provider's address, and its one client.
const (
	Issuer   = "https://id.shop.example"
	ClientID = "tenure"
	Secret   = "the-secret-of-the-client"
)

// Claims are those of an ID token or of user info.
type Claims = map[string]any

// Provider is a transport that answers as the issuer.
type Provider struct {
	Down     atomic.Bool
	UserInfo Claims             // nil: it has no such endpoint
	Key      ed25519.PrivateKey // signs ID tokens

	keys  oidctest.Server
	codes sync.Map // grant by code
}

type grant struct {
	request url.Values
	claims  Claims
}

// New returns a provider with a key of its own.
func New() *Provider {
	public, private, _ := ed25519.GenerateKey(nil) // the default source never fails
	return &Provider{Key: private, keys: oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: public, KeyID: "1", Algorithm: oidc.EdDSA}}}}
}

// Authorize plays a person who signs in at an address, and returns the query that her browser comes back with.
// changes replace claims of her ID token; nil removes one.
func (p *Provider) Authorize(address, email string, changes Claims) url.Values {
	u, err := url.Parse(address)
	if err != nil {
		panic(err)
	}
	request, code := u.Query(), rand.Text()
	claims := Claims{
		"iss": Issuer, "aud": request.Get("client_id"), "sub": "user-1", "exp": time.Now().Add(time.Hour).Unix(),
		"nonce": request.Get("nonce"), "email": email, "email_verified": true,
	}
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	p.codes.Store(code, grant{request, claims})
	return url.Values{"code": {code}, "state": {request.Get("state")}, "iss": {Issuer}}
}

// RoundTrip implements http.RoundTripper.
func (p *Provider) RoundTrip(r *http.Request) (*http.Response, error) {
	if p.Down.Load() {
		return nil, errors.New("connection refused")
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	var body Claims
	switch r.URL.Path {
	case "/keys":
		p.keys.ServeHTTP(w, r)
		return w.Result(), nil
	case "/token":
		if body = p.redeem(r); body == nil {
			w.WriteHeader(http.StatusBadRequest)
			body = Claims{"error": "invalid_grant"}
		}
	case "/me":
		body = p.UserInfo
	default:
		body = Claims{
			"issuer": Issuer, "authorization_endpoint": Issuer + "/auth", "token_endpoint": Issuer + "/token", "jwks_uri": Issuer + "/keys",
			"id_token_signing_alg_values_supported": []string{oidc.EdDSA},
		}
		if p.UserInfo != nil {
			body["userinfo_endpoint"] = Issuer + "/me"
		}
	}
	err := json.NewEncoder(w).Encode(body)
	return w.Result(), err
}

// redeem returns the tokens for a code, once, or nil.
func (p *Provider) redeem(r *http.Request) Claims {
	stored, _ := p.codes.LoadAndDelete(r.FormValue("code"))
	g, known := stored.(grant)
	_, secret, _ := r.BasicAuth()
	if !known || secret != Secret || r.FormValue("redirect_uri") != g.request.Get("redirect_uri") ||
		oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) != g.request.Get("code_challenge") {
		return nil
	}
	claims, _ := json.Marshal(g.claims) // a test's strings and numbers
	return Claims{"access_token": "access", "token_type": "Bearer", "id_token": oidctest.SignIDToken(p.Key, "1", oidc.EdDSA, string(claims))}
}
