package hook

import (
	"bytes"
	"cmp"
	"net/http"
	"net/url"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// sender describes the deliveries of one value of a hook's verify.
type sender struct {
	verify func(secret string, h http.Header, body []byte) error
	// identify returns the id that a repeat of the delivery has too, and the name of its event.
	identify func(h http.Header, body *document) (id, event string)
	maxBody  int64
	stored   int // the status that acknowledges a delivery
}

var senders = map[string]sender{
	company.VerifyGitHub:   {verifyGitHub, identifyGitHub, 25 << 20, http.StatusAccepted},
	company.VerifyGitLab:   {verifyGitLab, identifyGitLab, 25 << 20, http.StatusAccepted},
	company.VerifyStandard: {verifyStandard, identifyStandard, MaxBody, http.StatusAccepted},
	company.VerifyBearer:   {verifyBearer, identifyBearer, MaxBody, http.StatusAccepted},
	company.VerifyStripe:   {verifyStripe, identifyStripe, 5 << 20, http.StatusAccepted},
	// These two ask for 200. Linear takes any other status for a failure, and in the end disables the webhook.
	company.VerifyShopify: {verifyShopify, identifyShopify, 5 << 20, http.StatusOK},
	company.VerifyLinear:  {verifyLinear, identifyLinear, 5 << 20, http.StatusOK},
}

// payload returns the JSON of a delivery.
func payload(verify string, body []byte) []byte {
	body = bytes.TrimPrefix(body, []byte("\ufeff"))
	// The signed bytes tell the encoding. Content-Type is not signed, and curl calls everything a form.
	if verify == company.VerifyGitHub && bytes.HasPrefix(body, []byte("payload=")) {
		form, _ := url.ParseQuery(string(body)) // a malformed payload is left out, and so is not JSON
		return []byte(form.Get("payload"))
	}
	return body
}

func identifyGitHub(h http.Header, _ *document) (id, event string) {
	return h.Get("X-GitHub-Delivery"), h.Get("X-GitHub-Event")
}

func identifyStandard(h http.Header, body *document) (id, event string) {
	event, _ = body.text("type")
	return standardHeaders(h).Get("Webhook-Id"), event
}

func identifyBearer(h http.Header, _ *document) (id, event string) {
	return cmp.Or(h.Get("Idempotency-Key"), uuid.NewString()), ""
}

func identifyStripe(_ http.Header, body *document) (id, event string) {
	id, _ = body.text("id")
	event, _ = body.text("type")
	return id, event
}

func identifyLinear(h http.Header, body *document) (id, event string) {
	event, _ = body.text("type") // unlike Linear-Event, it is signed
	return h.Get("Linear-Delivery"), event
}

// identifyShopify prefers the event's id, which copies for several subscriptions share. So do the deliveries of one
// action for different topics and resources, which the digest tells apart.
func identifyShopify(h http.Header, body *document) (id, event string) {
	event = shopifyHeader(h, "Topic")
	if id = shopifyHeader(h, "Event-Id"); id != "" {
		return id + ":" + shortDigest(event, body), event
	}
	return shopifyHeader(h, "Webhook-Id"), event
}

// shopifyHeader also finds the headers of Shopify's Events API, which lack the X.
func shopifyHeader(h http.Header, name string) string {
	return cmp.Or(h.Get("X-Shopify-"+name), h.Get("Shopify-"+name))
}

// identifyGitLab falls back on the event's UUID for servers that send no idempotency key. Events that one request
// causes share that UUID.
func identifyGitLab(h http.Header, body *document) (id, event string) {
	event = h.Get("X-Gitlab-Event")
	if id = cmp.Or(h.Get("Webhook-Id"), h.Get("Idempotency-Key")); id != "" {
		return id, event
	}
	return cmp.Or(h.Get("X-Gitlab-Event-UUID"), uuid.NewString()) + ":" + shortDigest(event, body), event
}

func shortDigest(event string, body *document) string {
	return events.DigestAll(event, string(body.raw))[:16]
}
