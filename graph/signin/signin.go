// Package signin lets a person sign in to the console through an OpenID Connect provider.
//
// Neither a flow nor a session is stored: the browser holds them, and any node with the client secret can check them.
//
// So strangers cannot make a node store anything. Sessions in the broker would cost a read for each request, and the
// console would be unusable while the broker is away. A signing key there would let every backup forge an admin's
// session. The provider redirects to the console's page, whose script finishes the sign-in from the same origin, so
// the API needs no exception for other sites.
//
// A session names a role, and takes its rights from the revision in force. Signing out raises a shared count, which
// ends all of that person's sessions. A list of revoked sessions would need an expiry, and could not end the one on a
// lost phone.
package signin

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// MinSecret is the least length of a client secret, in bytes. Whoever guesses it can make sessions.
const MinSecret = 16

// ErrUnavailable means that the provider or the broker did not answer. Its text is for the person.
var ErrUnavailable = errors.New("sign-in is unavailable now; try again, or look for sign_in_failed in the node log")

// A RefusedError tells a person why she is not signed in.
type RefusedError struct {
	Message string
	cause   error // for the node log; it may quote the provider
}

func (e *RefusedError) Error() string { return e.Message }

// Revisions reads the company.
type Revisions interface {
	InForce() (company.Company, uint64)
	Revision(ctx context.Context, revision uint64) (company.Company, time.Time, error)
}

// Service signs people in and out. Set its exported fields before its first use.
type Service struct {
	Issuer, ClientID string
	Secret           func() string
	TrustEmail       bool              // the addresses of the provider's own accounts count as verified
	Transport        http.RoundTripper // nil: the network
	Company          Revisions
	SignOuts         fleetstate.Cell[map[string]uint64] // how often each person has signed out
	Log              *slog.Logger

	mu         sync.Mutex // guards what follows, and is not held during a request
	calls      int        // to the provider, under way
	provider   *oidc.Provider
	discovered time.Time
	signOuts   map[string]uint64 // nil until read
	refreshAt  time.Time
	addresses  map[uint64]map[string]string // by revision and handle, of those who had access
}

var encoding = base64.RawURLEncoding

// mac returns a value that only holders of the client secret can derive from text, and that serves one purpose.
func (s *Service) mac(purpose, text string) string {
	h := hmac.New(sha256.New, []byte(s.Secret()))
	h.Write([]byte(strings.Join([]string{"tenure sign-in", purpose, s.Issuer, s.ClientID, text}, "\x00")))
	return encoding.EncodeToString(h.Sum(nil))
}

func (s *Service) proves(shown, purpose, text string) bool {
	return hmac.Equal([]byte(shown), []byte(s.mac(purpose, text)))
}

func encode(value any) string {
	data, _ := json.Marshal(value) // only strings and numbers
	return encoding.EncodeToString(data)
}

func decode(text string, value any) bool {
	data, err := encoding.DecodeString(text)
	return err == nil && json.Unmarshal(data, value) == nil
}
