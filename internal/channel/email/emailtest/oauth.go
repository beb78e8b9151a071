package emailtest

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
)

const (
	xoauth2 = "XOAUTH2"

	// TokenPrefix begins each access token. Its number follows.
	TokenPrefix = "access-token-"
)

// RoundTrip is a token endpoint. It takes Password as the client's secret, and its tokens last an hour.
func (p *Provider) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	if _, secret, _ := r.BasicAuth(); secret != Password {
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprint(w, `{"error": "invalid_client"}`)
		return w.Result(), nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.grants = append(p.grants, r.FormValue("grant_type"))
	fmt.Fprintf(w, `{"access_token": "%s%d", "expires_in": 3600}`, TokenPrefix, len(p.grants))
	return w.Result(), nil
}

// Grants returns the grant type of each access token that has been issued.
func (p *Provider) Grants() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.grants)
}

// Revoke makes the servers refuse the access tokens issued so far.
func (p *Provider) Revoke() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.revoked = len(p.grants)
}

var bearer = regexp.MustCompile("^user=(.*)\x01auth=Bearer " + TokenPrefix + `(\d+)` + "\x01\x01$")

// bearerCheck is the server's side of XOAUTH2. It refuses as Gmail does, and also quotes what it got.
type bearerCheck struct {
	p       *Provider
	accept  func(user string) error
	refuse  func(text string) error
	refused []byte
}

func (b *bearerCheck) Next(response []byte) (challenge []byte, done bool, _ error) {
	if b.refused != nil {
		return nil, false, b.refuse(fmt.Sprintf("invalid credentials %q in %s", b.refused, base64.StdEncoding.EncodeToString(b.refused)))
	}
	b.p.mu.Lock()
	revoked := b.p.revoked
	b.p.mu.Unlock()
	if m := bearer.FindSubmatch(response); m != nil && b.p.accounts[string(m[1])] != nil {
		if n, _ := strconv.Atoi(string(m[2])); n > revoked {
			return nil, true, b.accept(string(m[1]))
		}
	}
	b.refused = response
	return []byte(`{"status":"401"}`), false, nil
}
