package hook_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// deliver posts body with these pairs of headers and no others, and returns the status with the mail's id and event.
func (n *node) deliver(name, body string, headers ...string) string {
	r := httptest.NewRequest(http.MethodPost, "/hooks/"+name, strings.NewReader(body))
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	w, before := httptest.NewRecorder(), len(n.stored)
	if n.ServeHTTP(w, r); len(n.stored) == before {
		return fmt.Sprint(w.Code)
	}
	var data struct{ Event string }
	json.Unmarshal(n.stored[before].Data, &data)
	return strings.TrimSpace(fmt.Sprint(w.Code, " ", strings.TrimPrefix(n.stored[before].ID, "hook:"+name+":"), " ", data.Event))
}

func b64(raw []byte) string { return base64.StdEncoding.EncodeToString(raw) }

func svix(headers []string) []string {
	return strings.Split(strings.ReplaceAll(strings.Join(headers, "\n"), "webhook-", "svix-"), "\n")
}

func stripe(format, key, body string, age time.Duration) []string {
	at := fmt.Sprint(time.Now().Add(-age).Unix())
	return []string{"Stripe-Signature", fmt.Sprintf(format, at, sign(key, at+"."+body))}
}

func TestSenders(t *testing.T) {
	const paid, v1 = `{"id":"evt_1","type":"invoice.paid"}`, "t=%s,v1=%x"
	type delivery struct {
		hook, body string
		headers    []string
	}
	linear := func(key string, age time.Duration) delivery {
		body := fmt.Sprintf(`{"type":"Issue","webhookTimestamp":%d}`, time.Now().Add(-age).UnixMilli())
		return delivery{"linear", body, []string{"Linear-Signature", fmt.Sprintf("%x", sign(key, body)), "Linear-Delivery", "d", "Linear-Timestamp", fmt.Sprint(time.Now().UnixMilli())}}
	}
	shopify := func(prefix, key string) delivery {
		return delivery{"shopify", paid, []string{prefix + "Hmac-Sha256", b64(sign(key, paid)), prefix + "Webhook-Id", "w", prefix + "Topic", "orders/paid"}}
	}
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			delivery
			want string
		}{
			"Stripe":                  {delivery{"stripe", paid, stripe(v1, secret, paid, 299*time.Second)}, "202 evt_1 invoice.paid"},
			"Stripe rolls its secret": {delivery{"stripe", paid, stripe("t=%s,v1=00,v1=%x,v1=ff,v0=00", "whsec_b2xk", paid, 0)}, "202 evt_1 invoice.paid"},
			"Stripe's v0":             {delivery{"stripe", paid, stripe("t=%s,v0=%x", secret, paid, 0)}, "401"},
			"Stripe, a decoded key":   {delivery{"stripe", paid, stripe(v1, "key", paid, 0)}, "401"},
			"Stripe, old":             {delivery{"stripe", paid, stripe(v1, secret, paid, 301*time.Second)}, "401"},
			"Stripe, early":           {delivery{"stripe", paid, stripe(v1, secret, paid, -301*time.Second)}, "401"},
			"Stripe, a second time":   {delivery{"stripe", paid, stripe(v1+fmt.Sprint(",t=", time.Now().Unix()), secret, paid, time.Hour)}, "401"},
			"Stripe, no id":           {delivery{"stripe", `{}`, stripe(v1, secret, `{}`, 0)}, "400"},
			"Linear":                  {linear(secret, time.Minute), "200 d Issue"},
			"Linear, old":             {linear(secret, time.Hour), "401"},
			"Linear, another key":     {linear("other", 0), "401"},
			"Linear, no time":         {delivery{"linear", `{}`, []string{"Linear-Signature", fmt.Sprintf("%x", sign(secret, `{}`)), "Linear-Delivery", "d"}}, "401"},
			"Shopify":                 {shopify("X-Shopify-", secret), "200 w orders/paid"},
			"Shopify's Events API":    {shopify("Shopify-", secret), "200 w orders/paid"},
			"Shopify, another key":    {shopify("X-Shopify-", "other"), "401"},
			"GitLab's secret token":   {delivery{"gitlab", paid, []string{"X-Gitlab-Token", secret, "Idempotency-Key", "k", "X-Gitlab-Event", "Push Hook"}}, "202 k Push Hook"},
			"GitLab's signing token":  {delivery{"gitlab", paid, append(standard(paid, 0), "X-Gitlab-Token", "other", "Idempotency-Key", "unsigned")}, "202 d"},
			"GitLab, old":             {delivery{"gitlab", paid, standard(paid, time.Hour)}, "401"},
			"GitLab, another token":   {delivery{"gitlab", paid, []string{"X-Gitlab-Token", "other"}}, "401"},
			"Svix":                    {delivery{"standard", paid, append(svix(standard(paid, 0)), "webhook-id", "unsigned")}, "202 d invoice.paid"},
			"Svix, old":               {delivery{"standard", paid, svix(standard(paid, time.Hour))}, "401"},
			"a Svix id beside ours":   {delivery{"standard", paid, append(standard(paid, 0), "svix-id", "unsigned")}, "202 d invoice.paid"},
		} {
			if got := newNode(t).deliver(c.hook, c.body, c.headers...); got != c.want {
				t.Errorf("%s: got %q, want %q", name, got, c.want)
			}
			if got := newNode(t).deliver(c.hook, c.body); got != "401" {
				t.Errorf("%s without headers: got %q", name, got)
			}
		}
	})
}

// TestSharedEventIDs: a repeat has the same id, and another delivery of the same action has not.
func TestSharedEventIDs(t *testing.T) {
	n := newNode(t)
	for name, deliver := range map[string]func(attempt, event, body string) string{
		"shopify": func(attempt, event, body string) string {
			return n.deliver("shopify", body, "X-Shopify-Hmac-Sha256", b64(sign(secret, body)), "X-Shopify-Event-Id", "e", "X-Shopify-Webhook-Id", attempt, "X-Shopify-Topic", event)
		},
		"gitlab": func(attempt, event, body string) string {
			return n.deliver("gitlab", body, "X-Gitlab-Token", secret, "X-Gitlab-Event-UUID", "e", "X-Gitlab-Webhook-UUID", attempt, "X-Gitlab-Event", event)
		},
	} {
		n.stored = nil
		deliver("1", "a", `1`)
		deliver("2", "a", `1`)
		deliver("3", "b", `1`)
		deliver("4", "a", `2`)
		if m := n.stored; len(m) != 4 || m[0].ID != m[1].ID || m[0].ID == m[2].ID || m[0].ID == m[3].ID {
			t.Errorf("%s: got %v", name, m)
		}
	}
}

// TestSvixExample checks the asymmetric signature that the specification of Standard Webhooks shows, with the key and
// the message for which Svix's server makes it.
func TestSvixExample(t *testing.T) {
	const body, id = `{"test": 2432232314}`, "msg_p5jXN8AQM9LWM0D4loKWxJek"
	const signature = "v1a,hnO3f9T8Ytu9HwrXslvumlUpqtNVqkhqw/enGzPCXe5BdqzCInXqYXFymVJaA7AZdpXwVLPo3mNl8EM+m7TBAg=="
	wrong := "v1a," + b64(make([]byte, ed25519.SignatureSize)) + " "
	synctest.Test(t, func(t *testing.T) {
		deliver := func(key, body, id, signature string) string {
			n := newNode(t)
			n.secret = key
			return n.deliver("standard", body, "svix-id", id, "svix-timestamp", "1614265330", "svix-signature", signature)
		}
		const key = "whpk_1SiA4o9hyqTCpIqC5V9HUakiiaeACeqfZTInDBbOir4="
		early := deliver(key, body, id, signature)
		time.Sleep(time.Until(time.Unix(1614265330, 0)))
		got := []string{
			early, deliver(key, body, id, "v1,AAAA v1a,short "+wrong+signature), deliver(key, body+" ", id, signature), deliver(key, body, "other", signature),
			deliver(key, body, id, strings.Repeat(wrong, 8)+signature), deliver("whpk_a2V5", body, id, signature),
		}
		if want := []string{"401", "202 " + id, "401", "401", "401", "503"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// TestMakersLibraries delivers what the libraries of Stripe, Svix, Shopify and Linear sign or accept, and what they refuse.
func TestMakersLibraries(t *testing.T) {
	node := exec.Command("node", "deliveries.mjs", secret)
	if node.Dir, node.Stderr = os.Getenv("TENURE_WEBHOOKS"), os.Stderr; node.Dir == "" {
		t.Skip("run make interop ONLY=webhooks")
	}
	out, err := node.Output()
	var deliveries []struct {
		Hook, Body string
		Headers    []string
		Valid      bool
	}
	if err != nil || json.Unmarshal(out, &deliveries) != nil || len(deliveries) < 16 {
		t.Fatalf("got %s, %v", out, err)
	}
	for _, d := range deliveries {
		n := newNode(t)
		n.secret = secret
		if got := n.deliver(d.Hook, d.Body, d.Headers...); strings.HasPrefix(got, "20") != d.Valid || !d.Valid && got != "401" {
			t.Errorf("got %s for %+v", got, d)
		}
	}
}

func FuzzSenders(f *testing.F) {
	f.Add(`{"id":"e","webhookTimestamp":1e400}`, "t=1,v1=00,v1")
	f.Add(`[`, "v1a,AAAA v1,")
	f.Fuzz(func(t *testing.T, body, proof string) {
		if strings.Contains(proof, "whsec_") {
			t.Skip("that may be GitLab's token")
		}
		for hook, header := range map[string]string{"stripe": "Stripe-Signature", "shopify": "Shopify-Hmac-Sha256", "linear": "Linear-Signature", "gitlab": "X-Gitlab-Token", "standard": "Svix-Signature"} {
			n := newNode(t)
			n.secret += "\nwhpk_" + b64(sign("no", "key"))
			if got := n.deliver(hook, body, header, proof, "Svix-Id", "d", "Svix-Timestamp", fmt.Sprint(time.Now().Unix())); got != "401" {
				t.Errorf("%s: got %s", hook, got)
			}
		}
		newNode(t).deliver("linear", body, "Linear-Signature", fmt.Sprintf("%x", sign(secret, body)))
		newNode(t).deliver("stripe", body, stripe("t=%s,v1=%x", secret, body, 0)...)
	})
}
