package node_test

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"mime/multipart"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	publicSecret = "0123456789abcdef0123456789abcdef"
	publicDoc    = `company: {name: Shop, notices_from: support, alerts: [ada]}
retention: {files_size: 16MiB}
roles:
  - {handle: ada, kind: human, email: ada@shop.example}
  - {handle: store, runner: {exec: [agent]}, budget: {turns: {day: 200}}}
  - handle: support
    runner: {exec: [agent]}
    concurrency: %d
    memory: {scope: sender}
    budget: {turns: {day: 500}, tokens: {day: 1M}}
    web: {secret: site}
    email_account: {address: ` + supportAddress + `, imap: "imap://localhost", smtp: "smtp://localhost", password: mailbox, allow: ["*"], max_replies: 500}
`
	limitReached = "I have reached a limit"
)

// publicShop is a fleet whose seat support has a web chat and a mailbox.
type publicShop struct {
	*frontDesk
	provider *emailtest.Provider
}

func openShop(t *testing.T, concurrency int) *publicShop {
	s := &publicShop{provider: emailtest.New(t, supportAddress)}
	s.frontDesk = &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: fmt.Sprintf(publicDoc, concurrency)}
	s.takeOver()
	return s
}

// takeOver kills the node, if there is one, and waits until a new one has the seats.
func (s *publicShop) takeOver() {
	if s.node != nil {
		s.node.twin.Kill()
	}
	dir := s.t.TempDir()
	os.WriteFile(filepath.Join(dir, "mailbox"), []byte(emailtest.Password), 0o600)
	os.WriteFile(filepath.Join(dir, "site"), []byte(publicSecret), 0o600)
	s.boots++
	s.node = boot(s.t, s.Fleet, fmt.Sprint("n", s.boots), []byte(s.doc), func(g *node.Given) {
		g.Hooks = newMemoryListener()
		g.Secrets.Dir = dir
		g.EmailDial = s.provider.Dial
		g.Runner = func(company.Role) runner.Runner { return s }
	})
	s.Until(func() bool { return s.node.held() == 2 })
	s.Advance(time.Second)
}

func (*publicShop) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner. Beside the front desk's words it knows "spend", and it counts the files that it can read.
func (s *publicShop) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	for bytes.Contains(req.Events[0].Data, []byte(`"spend"`)) {
		if err := meter.From(ctx).Charge(ctx, budget.Report{Input: 20_000}); err != nil {
			return runner.Reply{}, err
		}
	}
	for _, a := range req.Files() {
		if data, _, _ := req.ReadFile(ctx, a); len(data) > 0 {
			return runner.Reply{JSON: []byte(`"I see your photo"`)}, nil
		}
	}
	return s.frontDesk.Run(ctx, req, calls)
}

// A customer writes by e-mail if she has an address, and else in the web chat.
type customer struct {
	shop             *publicShop
	email, ip, token string
}

type connFrom struct {
	net.Conn
	ip string
}

func (c connFrom) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(netip.MustParseAddr(c.ip), 1))
}

func (c *customer) dial(context.Context, string, string) (net.Conn, error) {
	here, there := net.Pipe()
	c.shop.node.Hooks.(*memoryListener).calls <- connFrom{there, c.ip}
	return here, nil
}

// request returns the status, and what arrives of the body within two seconds.
func (c *customer) request(method, path, mediaType string, body io.Reader) (int, string) {
	r, _ := http.NewRequest(method, "http://localhost/chat/support/"+path, body)
	r.Header = http.Header{"Authorization": {"Bearer " + c.token}, "Content-Type": {mediaType}, "Idempotency-Key": {rand.Text()}}
	resp, err := (&http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DialContext: c.dial, DisableKeepAlives: true}}).Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text)
}

func (c *customer) newID() {
	c.token = ""
	var pass struct{ Token string }
	_, text := c.request("POST", "visitor", "", nil)
	json.Unmarshal([]byte(text), &pass)
	c.token = pass.Token
}

// write sends a message with a file of that size, if it is positive, and returns the web chat's status.
func (c *customer) write(text string, size int) (status int) {
	file := bytes.Repeat([]byte(rand.Text()+"\r\n"), size/28)
	if c.email != "" {
		message := fmt.Sprintf("From: %s\nMessage-ID: <%s@a.example>\nSubject: Order\nContent-Type: multipart/mixed; boundary=b\n\n--b\n\n%s\n", c.email, rand.Text(), text)
		if size > 0 {
			message += "--b\nContent-Type: image/jpeg\nContent-Disposition: attachment; filename=a.jpg\n\n" + string(file) + "\n"
		}
		c.shop.provider.Deliver(supportAddress, message+"--b--\n")
		return http.StatusAccepted
	}
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	form.WriteField("text", text)
	if size > 0 {
		part, _ := form.CreateFormFile("file", "a.jpg")
		part.Write(file)
	}
	form.Close()
	status, _ = c.request("POST", "messages", form.FormDataContentType(), &body)
	return status
}

// read returns all that the seat has written to her.
func (c *customer) read() (all string) {
	if c.email == "" {
		_, all = c.request("GET", "events", "", nil)
	}
	for _, m := range c.shop.provider.Sent() {
		if m.To[0] == c.email {
			all += email.ParseContent(email.Heading{}, m.Raw).Text + "\n"
		}
	}
	return all
}

// signedIn returns the token with which the site signs a user in.
func signedIn(user int) string {
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"alg":"HS256"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":"%d","exp":%d}`, user, time.Now().Add(24*time.Hour).Unix()))
	mac := hmac.New(sha256.New, []byte(publicSecret))
	mac.Write([]byte(text))
	return text + "." + encode(mac.Sum(nil))
}

// ordinary returns 20 customers: anonymous visitors, senders of e-mail, and signed-in users behind the address ip.
func (s *publicShop) ordinary(ip string) (all []*customer) {
	for i := range 20 {
		c := &customer{shop: s, ip: fmt.Sprint("192.0.2.", 1+i)}
		switch i % 4 {
		case 0:
			c.email = fmt.Sprintf("c%d@example.com", i)
		case 1:
			c.ip, c.token = ip, signedIn(i)
		default:
			c.newID()
		}
		all = append(all, c)
	}
	return all
}

// flood sends messages of some kinds, each under a new id or with a new +tag, and leaves requests hanging.
func (s *publicShop) flood(random *mathrand.Rand, ip string, kinds []string, n int) {
	for range n {
		greedy, kind, size := &customer{shop: s, ip: ip}, kinds[random.IntN(len(kinds))], 0
		if kind == "file" {
			size = 1 << (15 + random.IntN(7))
		}
		if random.IntN(2) == 0 {
			greedy.email = fmt.Sprintf("greedy+%d@example.net", random.Uint32())
		} else {
			greedy.newID()
		}
		greedy.write(kind, size)
		for range 4 {
			conn, _ := greedy.dial(s.t.Context(), "", "")
			s.t.Cleanup(func() { conn.Close() })
		}
		s.Advance(500 * time.Millisecond)
	}
}

func TestOnePartyCannotStopASeat(t *testing.T) {
	const greedyIP = "198.51.100.7"
	for seed := range fleettest.Depth(1, 2, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				random := mathrand.New(mathrand.NewPCG(uint64(seed), 56))
				s := openShop(t, []int{20, 1}[seed%2])
				customers := s.ordinary("192.0.2.200")
				// Each kind alone first, or the allowance of turns would hide the others.
				rounds := [][]string{{"file"}, {"ask ada"}, {"ask store"}, {"spend"}, {"hello", "fail", "file", "ask ada", "ask store", "spend"}}
				random.Shuffle(2, func(i, j int) { rounds[i], rounds[j] = rounds[j], rounds[i] })
				random.Shuffle(2, func(i, j int) { rounds[2+i], rounds[2+j] = rounds[2+j], rounds[2+i] })
				killAt := random.IntN(len(rounds))
				for round, kinds := range rounds {
					s.flood(random, greedyIP, kinds, 70)
					if round == killAt {
						s.takeOver()
					}
					for _, c := range customers[4*round : 4*round+4] {
						for _, m := range []struct {
							text string
							size int
						}{{"hello", 0}, {"ask store", 0}, {"photo", 100_000}, {"ask ada", 0}} {
							if status := c.write(m.text, m.size); status != http.StatusAccepted {
								t.Errorf("round %d: %q of an ordinary customer got %d", round, m.text, status)
							}
							s.flood(random, greedyIP, kinds, 1)
							s.Advance(2 * time.Second)
						}
					}
				}
				s.Advance(3 * time.Minute)
				for i, c := range customers {
					got := c.read()
					for _, want := range []string{"re: hello", "re: in stock", "I see your photo", slackNotice} {
						if !strings.Contains(got, want) {
							t.Errorf("customer %d did not read %q", i, want)
						}
					}
				}
				s.expectAllTold(greedyIP)
			})
		})
	}
}

// expectAllTold checks that the greedy party and the people in company.alerts have heard of the allowances.
func (s *publicShop) expectAllTold(ip string) {
	greedy := &customer{shop: s, ip: ip}
	greedy.newID()
	if status := greedy.write("hello", 0); status != http.StatusTooManyRequests {
		s.t.Errorf("the greedy address got %d, want 429", status)
	}
	if !slices.ContainsFunc(s.provider.Sent(), func(m emailtest.Submission) bool { return bytes.Contains(m.Raw, []byte(limitReached)) }) {
		s.t.Error("the greedy sender was not told")
	}
	alerts := (&customer{shop: s, email: "ada@shop.example"}).read()
	for _, want := range []string{"files of one address", "files of one sender", "jobs of one address", "jobs of one sender", "of one sender at support", "parked mail"} {
		if !strings.Contains(alerts, want) {
			s.t.Errorf("no alert has %q", want)
		}
	}
}

func TestEmailBeyondAnAllowanceIsParkedAndRunsOnReplay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := openShop(t, 1)
		s.node.apply(t, []byte(s.doc+"    allowance: {budget: 1%, files: 1MiB}\n"))
		s.Advance(time.Second)
		bob, eve := &customer{shop: s, email: "bob@example.com"}, &customer{shop: s, email: "eve@example.com"}
		for range 7 {
			bob.write("hello", 0)
		}
		eve.write("hello", 2<<20)
		s.Advance(time.Minute)
		expect := func(c *customer, answers, notices int) {
			t.Helper()
			if got := c.read(); strings.Count(got, "re: hello") != answers || strings.Count(got, limitReached) != notices {
				t.Errorf("%s got %d answers and %d notices, want %d and %d", c.email, strings.Count(got, "re: hello"), strings.Count(got, limitReached), answers, notices)
			}
		}
		expect(bob, 5, 2)
		expect(eve, 0, 1)
		if _, err := s.node.Operator().Operate(t.Context(), operation.Act{Actor: "ops", Reason: "customers"}, operation.ReplayParked{Handle: "support"}); err != nil {
			t.Fatal(err)
		}
		s.Advance(time.Minute)
		expect(bob, 7, 2)
		expect(eve, 1, 1)
	})
}
