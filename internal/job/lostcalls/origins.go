package lostcalls

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// KeyName names the fleet's secret for the digests in attestations, among the values of package fleetstate.
const KeyName = "attestation-key"

// originDigits is the length of an origin: 128 bits.
const originDigits = 32

func short(digest string) string { return digest[:min(len(digest), originDigits)] }

// Keyed returns a digest of text that only the fleet can compute.
func Keyed(key []byte, text string) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(text))
	return hex.EncodeToString(mac.Sum(nil))
}

// Work is what stays the same when a restored fleet does some work again. A work key does not: mail may be batched
// differently, and a job that is requested again gets a new id.
type Work struct {
	// Mail has the ids of the turn's mail, and of the mail whose job or question the turn continues.
	Mail []string
	// Baggage is that of this mail. Its chain names mail from a colleague, whose id changes if a model rewords it.
	Baggage []events.Baggage
	// Key is the work key as it is attested. The attestations of release 0.5.0 name the work of a call by nothing else.
	Key string
	// Began is the time of the oldest mail.
	Began time.Time
}

// Origins returns the names under which an attestation knows the work.
func (w Work) Origins(key []byte) []string {
	origins := slices.Concat(w.mailOrigins(key), w.chainOrigins(key))
	slices.Sort(origins)

	return slices.Compact(origins)
}

// mailOrigins begin as the attested work key of a turn on each mail alone does, so they also find calls without origins.
func (w Work) mailOrigins(key []byte) (origins []string) {
	for _, id := range w.Mail {
		origins = append(origins, short(Keyed(key, events.DigestAll(id))))
	}
	return origins
}

// chainOrigins include the depth in the chain, so that a loop between seats gets past the calls that it had made.
func (w Work) chainOrigins(key []byte) (origins []string) {
	for _, b := range w.Baggage {
		if b.Hops > 0 {
			origins = append(origins, short(Keyed(key, "chain "+b.Chain+" "+strconv.Itoa(b.Hops))))
		}
	}
	return origins
}
