package hook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

func verifyGitHub(secret string, h http.Header, body []byte) error {
	digits, prefixed := strings.CutPrefix(h.Get("X-Hub-Signature-256"), "sha256=")
	signature, err := hex.DecodeString(digits)
	if !prefixed || err != nil {
		return errors.New("X-Hub-Signature-256 is missing or malformed")
	}
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(body)
	if !hmac.Equal(signature, mac.Sum(nil)) {
		return errors.New("the signature does not match")
	}
	return nil
}

func verifyStandard(secret string, h http.Header, body []byte) error {
	verifier, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		return errUnusableSecret
	}
	if err = verifier.Verify(body, h); errors.Is(err, standardwebhooks.ErrInvalidHeaders) {
		return standardwebhooks.ErrInvalidHeaders // the rest quotes the sender's header
	}
	return err
}

func verifyBearer(secret string, h http.Header, _ []byte) error {
	scheme, token, _ := strings.Cut(h.Get("Authorization"), " ")
	// Comparing digests hides the secret's length too.
	got, want := sha256.Sum256([]byte(strings.TrimSpace(token))), sha256.Sum256([]byte(secret))
	if !hmac.Equal(got[:], want[:]) || !strings.EqualFold(scheme, "Bearer") {
		return errors.New("the bearer token is missing or wrong")
	}
	return nil
}
