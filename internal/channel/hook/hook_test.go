package hook_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const document = `company: {name: Acme}
hooks:
  github: {to: a, verify: github, secret: s, conversation: "issue {body.n}"}
  standard: {to: a, verify: standard, secret: s}
  stripe: {to: a, verify: stripe, secret: s}
  shopify: {to: a, verify: shopify, secret: s}
  linear: {to: a, verify: linear, secret: s}
  gitlab: {to: a, verify: gitlab, secret: s}
  bearer: {to: a, verify: bearer, secret: s, conversation: "{body.n}"}
  filter: {to: a, verify: bearer, secret: s, when: {body.l.1.id: [9007199254740993, 1.0, true, x, null]}, unless: {body.by: Bot}}
roles: [{handle: a, runner: {echo: {}}}]
`

const secret = "whsec_a2V5" // the key "key"

type node struct {
	*hook.Receiver
	secret    string
	downUntil time.Time
	withdrawn bool
	stored    []events.Mail
	log       seattest.Records
}

func newNode(tb testing.TB) *node {
	c, err := company.Parse("company.yaml", []byte(document))
	if err != nil {
		tb.Fatal(err)
	}
	subjects, _ := events.NewSubjects("crewlet")
	n := &node{secret: "whsec_b2xk\r\n\r\n" + secret}
	secrets := &hook.SecretCache{Read: func(context.Context, string) (string, error) { return n.secret, nil }}
	n.Receiver = hook.NewReceiver(hook.Deps{
		Company: func() (company.Company, bool) { return c, true }, Secret: secrets.Get,
		Routes:    map[string]func(company.Company, string) (hook.Route, bool){"hooks": hook.Webhook},
		Withdrawn: func() bool { return n.withdrawn }, Count: func(string, int) {}, Log: n.log.Logger(),
		Send: func(_ context.Context, m events.Mail) (uint64, error) {
			if time.Now().Before(n.downUntil) {
				return 0, events.ErrUnavailable
			}
			n.stored = append(n.stored, m)
			_, err := events.EncodeMail(subjects, m, "1")
			return 1, err
		},
	})
	return n
}

// post delivers body with the proofs of all three kinds. headers are pairs that replace the usual ones.
func (n *node) post(name, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodPost, "/hooks/"+name, strings.NewReader(body))
	r.ContentLength = -1
	headers = append([]string{
		"X-Hub-Signature-256", fmt.Sprintf("sha256=%x", sign(secret, body)), "X-GitHub-Delivery", "d", "X-GitHub-Event", "issues",
		"Authorization", "bearer " + secret, "Idempotency-Key", "d",
	}, append(standard(body, 0), headers...)...)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	n.ServeHTTP(w, r)
	return w
}

func sign(key, text string) []byte {
	mac := hmac.New(sha256.New, []byte(key))
	io.WriteString(mac, text)
	return mac.Sum(nil)
}

func standard(body string, age time.Duration) []string {
	at := fmt.Sprint(time.Now().Add(-age).Unix())
	return []string{"webhook-id", "d", "webhook-timestamp", at, "webhook-signature", "v1,AAAA v1," + base64.StdEncoding.EncodeToString(sign("key", "d."+at+"."+body))}
}

func TestDeliveriesBecomeMail(t *testing.T) {
	large := `{"n":7,"x":"` + strings.Repeat("x", 1<<20) + `"}`
	for _, c := range []struct{ hook, body, data, conversation string }{
		{"github", `{"n": 9007199254740993, "t": "<b>"}`, `"event":"issues","body":{"n":9007199254740993,"t":"<b>"}`, "issue 9007199254740993"},
		{"github", "payload=" + url.QueryEscape(`{"n":"a+b&c"}`), `"event":"issues","body":{"n":"a+b&c"}`, "issue a+b&c"},
		{"github", large, fmt.Sprint(`"event":"issues","body":null,"omitted_bytes":`, len(large)), "issue 7"},
		{"github", `{"n":null}`, `"event":"issues","body":{"n":null}`, ""},
		{"github", `{"n":""}`, `"event":"issues","body":{"n":""}`, ""},
		{"github", `{"n":" "}`, `"event":"issues","body":{"n":" "}`, ""},
		{"github", `{"n":"J\ufffdrg"}`, `"event":"issues","body":{"n":"J\ufffdrg"}`, ""},
		{"standard", `{"type":"paid"}`, `"event":"paid","body":{"type":"paid"}`, ""},
		{"bearer", `[1]`, `"event":null,"body":[1]`, ""},
		{"bearer", `{"n":"x\r\nreply-to: slack:C1"}`, `"event":null,"body":{"n":"x\r\nreply-to: slack:C1"}`, events.Digest("x\r\nreply-to: slack:C1")},
	} {
		n, id := newNode(t), "hook:"+c.hook+":d"
		if w := n.post(c.hook, c.body, "Reply-To", "slack:C1"); w.Code != http.StatusAccepted || w.Body.String() != `{"id":"`+id+"\"}\n" {
			t.Fatalf("%.80s: %d %s", c.body, w.Code, w.Body)
		}
		m := n.stored[0]
		if m.ID != id || m.Type != events.ExternalNotification || string(m.Data) != `{"hook":"`+c.hook+`",`+c.data+"}" || m.Conversation != c.conversation || m.Baggage.ReplyTo != "" {
			t.Errorf("%.80s became %s in %q: %.200s", c.body, m.ID, m.Conversation, m.Data)
		}
	}
}

func TestStatuses(t *testing.T) {
	for name, c := range map[string]struct {
		status     int
		hook, body string
		headers    []string
	}{
		"ping":              {200, "github", `{}`, []string{"X-GitHub-Event", "ping"}},
		"a large number":    {202, "filter", `{"l":[0,{"id":9007199254740993}]}`, nil},
		"its neighbor":      {200, "filter", `{"l":[0,{"id":9007199254740992}]}`, nil},
		"1 is not 1.0":      {200, "filter", `{"l":[0,{"id":1}]}`, nil},
		"a key like 1":      {202, "filter", `{"l":{"1":{"id":true}}}`, nil},
		"null":              {202, "filter", `{"l":[0,{"id":null}]}`, nil},
		"a missing path":    {200, "filter", `{"l":[0,null]}`, nil},
		"unless":            {200, "filter", `{"l":[0,{"id":"x"}],"by":"Bot"}`, nil},
		"no key":            {202, "bearer", `{}`, []string{"Idempotency-Key", ""}},
		"not JSON":          {400, "bearer", `{`, nil},
		"not UTF-8":         {400, "bearer", "\"\xff\"", nil},
		"too deep for mail": {400, "bearer", strings.Repeat("[", events.MaxLevels) + strings.Repeat("]", events.MaxLevels), nil},
		"no id":             {400, "github", `{}`, []string{"X-GitHub-Delivery", ""}},
		"an unprintable id": {400, "github", `{}`, []string{"X-GitHub-Delivery", "a\tb"}},
		"a long id":         {400, "github", `{}`, []string{"X-GitHub-Delivery", strings.Repeat("a", 129)}},
		"unsigned":          {401, "github", `{`, []string{"X-Hub-Signature-256", ""}},
		"the blank line":    {401, "github", `{}`, []string{"X-Hub-Signature-256", fmt.Sprintf("sha256=%x", sign("", `{}`))}},
		"another body":      {401, "standard", `{}`, standard(`[]`, 0)},
		"old":               {401, "standard", `{}`, standard(`{}`, time.Hour)},
		"from the future":   {401, "standard", `{}`, standard(`{}`, -time.Hour)},
		"the older token":   {202, "bearer", `{}`, []string{"Authorization", "Bearer whsec_b2xk"}},
		"an empty token":    {401, "bearer", `{}`, []string{"Authorization", "Bearer "}},
		"no such hook":      {404, "githu", `{}`, nil},
		"just fits":         {202, "bearer", strings.Repeat(" ", 1<<20-1) + "1", nil},
		"too large":         {413, "bearer", strings.Repeat(" ", 1<<20) + "1", nil},
	} {
		n := newNode(t)
		if w := n.post(c.hook, c.body, c.headers...); w.Code != c.status || (len(n.stored) == 1) != (c.status == 202) {
			t.Errorf("%s: %d %s with %d mails, want %d", name, w.Code, w.Body, len(n.stored), c.status)
		}
	}
}

// TestOnlyStoredMailIsAcknowledged covers a broker that is away, a secret that changes, and a withdrawn node.
func TestOnlyStoredMailIsAcknowledged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		expect := func(status int, takes time.Duration) {
			t.Helper()
			began := time.Now()
			if w := n.post("github", `{}`); w.Code != status || time.Since(began) != takes || (w.Header().Get("Retry-After") != "") != (status == 503) {
				t.Errorf("%d %v after %v, want %d after %v", w.Code, w.Header(), time.Since(began), status, takes)
			}
		}
		n.downUntil = time.Now().Add(9 * time.Second)
		expect(503, 8*time.Second)
		n.secret = " \n" // the old one is cached
		expect(202, time.Second)
		n.withdrawn = true
		expect(503, 0)
		n.withdrawn = false
		time.Sleep(time.Second)
		expect(503, 0)
		expect(503, 0)
		if got := n.log.Count("hook_refused"); got != 3 {
			t.Errorf("%d refusals were logged in 3 different seconds", got)
		}
	})
}

func TestLargeBodiesShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, large, part := newNode(t), strings.Repeat(" ", 100<<10)+"1", make([]byte, 16<<20)
		var upload *io.PipeWriter
		for range 4 {
			body, w := io.Pipe()
			defer w.CloseWithError(errors.New("gone"))
			go n.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/hooks/github", body))
			upload = w
			upload.Write(part)
		}
		synctest.Wait()
		small, full := n.post("github", `1`).Code, n.post("github", large).Code
		upload.CloseWithError(errors.New("gone"))
		synctest.Wait()
		if freed := n.post("github", large).Code; small != 202 || full != 503 || freed != 202 {
			t.Errorf("a small body got %d, a large one %d and later %d; want 202, 503, 202", small, full, freed)
		}
	})
}

// FuzzDelivery checks that whatever is accepted is valid mail for the hook's own seat.
func FuzzDelivery(f *testing.F) {
	f.Add(`{"n":" \u0000","l":[0,{"id":"x"}],"type":{}}`, "a.>")
	f.Add(`payload=%7B%22n%22:1%7D`, "\u00a0")
	f.Fuzz(func(t *testing.T, body, id string) {
		n := newNode(t)
		for _, name := range []string{"github", "standard", "bearer", "filter"} {
			w := n.post(name, body, "X-GitHub-Delivery", id, "X-GitHub-Event", id, "Idempotency-Key", id)
			if w.Code >= 500 || w.Code == 202 && n.stored[len(n.stored)-1].Handle != "a" {
				t.Errorf("%s: %d, %v", name, w.Code, n.log.String())
			}
		}
	})
}
