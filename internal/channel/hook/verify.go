package hook

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

const (
	tolerance     = 5 * time.Minute // of a signed timestamp, in both directions
	maxAsymmetric = 8               // signatures of a delivery that are checked; each hashes the whole body
)

var (
	errSignature = errors.New("the signature does not match")
	errTimestamp = errors.New("the timestamp is missing, or not within 5 minutes of this node's clock")
)

func hmacOf(secret string, parts ...[]byte) []byte {
	mac := hmac.New(sha256.New, []byte(secret))
	for _, part := range parts {
		mac.Write(part)
	}
	return mac.Sum(nil)
}

// checkTimestamp reads a number of units since 1970.
func checkTimestamp(text string, unit time.Duration) error {
	n, err := strconv.ParseInt(text, 10, 64)
	now, within := time.Now().UnixNano()/int64(unit), int64(tolerance/unit)
	if err != nil || n < now-within || n > now+within {
		return errTimestamp
	}
	return nil
}

func verifyGitHub(secret string, h http.Header, body []byte) error {
	digits, prefixed := strings.CutPrefix(h.Get("X-Hub-Signature-256"), "sha256=")
	signature, err := hex.DecodeString(digits)
	if !prefixed || err != nil {
		return errors.New("X-Hub-Signature-256 is missing or malformed")
	}
	if !hmac.Equal(signature, hmacOf(secret, body)) {
		return errSignature
	}
	return nil
}

// standardHeaders returns the three headers of Standard Webhooks, which Svix sends under its own prefix. All come from
// one family, so the id that is read is the one that is signed.
func standardHeaders(h http.Header) http.Header {
	if h.Get("Webhook-Signature") != "" {
		return h
	}
	return http.Header{"Webhook-Id": {h.Get("Svix-Id")}, "Webhook-Timestamp": {h.Get("Svix-Timestamp")}, "Webhook-Signature": {h.Get("Svix-Signature")}}
}

func verifyStandard(secret string, h http.Header, body []byte) error {
	h = standardHeaders(h)
	if key, public := strings.CutPrefix(secret, "whpk_"); public {
		return verifyAsymmetric(key, h, body)
	}
	verifier, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		return errUnusableSecret
	}
	if err = verifier.Verify(body, h); errors.Is(err, standardwebhooks.ErrInvalidHeaders) {
		return standardwebhooks.ErrInvalidHeaders // the rest quotes the sender's header
	}
	return err
}

// verifyAsymmetric checks the scheme v1a of Standard Webhooks, which their library lacks.
func verifyAsymmetric(encodedKey string, h http.Header, body []byte) error {
	key, err := base64.StdEncoding.DecodeString(encodedKey)
	if err != nil || len(key) != ed25519.PublicKeySize {
		return errUnusableSecret
	}
	at := h.Get("Webhook-Timestamp")
	if err := checkTimestamp(at, time.Second); err != nil {
		return err
	}
	signed, checked := slices.Concat([]byte(h.Get("Webhook-Id")+"."+at+"."), body), 0
	for field := range strings.FieldsSeq(h.Get("Webhook-Signature")) {
		encoded, asymmetric := strings.CutPrefix(field, "v1a,")
		if signature, err := base64.StdEncoding.DecodeString(encoded); asymmetric && err == nil && checked < maxAsymmetric {
			if checked++; ed25519.Verify(key, signed, signature) {
				return nil
			}
		}
	}
	return errSignature
}

// sameToken compares digests, which hides the secret's length too.
func sameToken(token, secret string) bool {
	got, want := sha256.Sum256([]byte(strings.TrimSpace(token))), sha256.Sum256([]byte(secret))
	return hmac.Equal(got[:], want[:])
}

func verifyBearer(secret string, h http.Header, _ []byte) error {
	scheme, token, _ := strings.Cut(h.Get("Authorization"), " ")
	if !sameToken(token, secret) || !strings.EqualFold(scheme, "Bearer") {
		return errors.New("the bearer token is missing or wrong")
	}
	return nil
}

// verifyGitLab takes the secret for a webhook's secret token, or for its signing token, which follows Standard Webhooks.
func verifyGitLab(secret string, h http.Header, body []byte) error {
	switch {
	case sameToken(h.Get("X-Gitlab-Token"), secret):
		return nil
	case strings.HasPrefix(secret, "whsec_") && h.Get("Webhook-Signature") != "":
		return verifyStandard(secret, h, body)
	}
	return errors.New("X-Gitlab-Token is missing or wrong")
}

// verifyStripe accepts any of the signatures v1: while a secret is rolled, there is one for each. Unlike in Standard
// Webhooks, the key is the secret's text, with its prefix.
func verifyStripe(secret string, h http.Header, body []byte) error {
	var at string
	var signatures [][]byte
	for item := range strings.SplitSeq(h.Get("Stripe-Signature"), ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(item), "=")
		if signature, err := hex.DecodeString(value); name == "v1" && err == nil {
			signatures = append(signatures, signature)
		} else if name == "t" {
			at = value
		}
	}
	if len(signatures) == 0 {
		return errors.New("the header Stripe-Signature is missing or malformed")
	}
	want := hmacOf(secret, []byte(at+"."), body)
	if !slices.ContainsFunc(signatures, func(signature []byte) bool { return hmac.Equal(signature, want) }) {
		return errSignature
	}
	return checkTimestamp(at, time.Second)
}

func verifyShopify(secret string, h http.Header, body []byte) error {
	signature, err := base64.StdEncoding.DecodeString(shopifyHeader(h, "Hmac-Sha256"))
	if err != nil || len(signature) == 0 {
		return errors.New("X-Shopify-Hmac-Sha256 is missing or malformed")
	}
	if !hmac.Equal(signature, hmacOf(secret, body)) {
		return errSignature
	}
	return nil
}

// verifyLinear reads the time from the body, because the header Linear-Timestamp is not signed.
func verifyLinear(secret string, h http.Header, body []byte) error {
	signature, err := hex.DecodeString(h.Get("Linear-Signature"))
	if err != nil || len(signature) == 0 {
		return errors.New("the header Linear-Signature is missing or malformed")
	}
	if !hmac.Equal(signature, hmacOf(secret, body)) {
		return errSignature
	}
	at, _ := (&document{raw: body}).text("webhookTimestamp")
	return checkTimestamp(at, time.Millisecond)
}
