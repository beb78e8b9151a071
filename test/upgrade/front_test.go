package upgrade_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

const frontAddress = "post@shop.example"

// front is where customers reach a site: the web chat of the seat chat, and the mailbox of the seat post. Both seats
// answer a word with that word. Any goroutine may call its methods, unless they wait.
type front struct {
	site
	provider *emailtest.Provider
	nodes    []*node
}

// newFront starts the mail servers, and returns the roles that use them. Set site and nodes before using the front.
func newFront(t *testing.T) (f *front, roles string) {
	f = &front{provider: emailtest.New(t, frontAddress)}
	f.provider.Fail(emailtest.Faults{NoStartTLS: true}) // nodes need no TLS on loopback
	const both = "runner: $repeat, memory: {scope: sender}, budget: {turns: {day: 1000000}}"
	return f, fmt.Sprintf(`  - {handle: chat, %s, web: {limits: {address: 100000, day: 100000}}}
  - {handle: post, %s, email_account: {address: %s, imap: "imap://%s", smtp: "smtp://%s", password: mailbox, allow: ["*"]}}
`, both, both, frontAddress, listenFor(t, f.provider, "143"), listenFor(t, f.provider, "587"))
}

// listenFor gives a port of the provider an address on loopback, so that other processes reach it.
func listenFor(t *testing.T, p *emailtest.Provider, port string) (addr string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	pass := func(to, from net.Conn) {
		defer to.Close()
		defer context.AfterFunc(t.Context(), func() { from.Close() })()
		io.Copy(to, from)
	}
	serving.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := p.Dial(t.Context(), "tcp", "localhost:"+port)
			if err != nil {
				client.Close()
				continue
			}
			serving.Go(func() { pass(server, client) })
			serving.Go(func() { pass(client, server) })
		}
	})
	t.Cleanup(func() { l.Close(); serving.Wait() })
	return l.Addr().String()
}

// storePassword writes the mailbox's secret. Call it before the site's nodes start.
func (s site) storePassword() {
	if err := os.Mkdir(s.dir+"/secrets", 0o700); err != nil {
		s.t.Fatal(err)
	}
	s.write("secrets/mailbox", emailtest.Password)
}

// request tries one hooks listener after another, until one answers with success and read accepts the body.
func (f *front) request(method, path, body string, header http.Header, read func(io.Reader) error) {
	try := func(n *node) error {
		ctx, cancel := context.WithTimeout(f.t.Context(), 30*time.Second)
		defer cancel()
		req, _ := http.NewRequestWithContext(ctx, method, "http://"+n.hooks+path, strings.NewReader(body)) // the URL is valid
		req.Header, req.Close = header, true
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode >= http.StatusMultipleChoices {
			why, _ := io.ReadAll(resp.Body)
			return fmt.Errorf("%s: %s", resp.Status, why)
		}
		return read(resp.Body)
	}
	deadline := time.Now().Add(patience)
	for i := rand.IntN(len(f.nodes)); ; i++ {
		err := try(f.nodes[i%len(f.nodes)])
		if err == nil {
			return
		}
		if time.Now().After(deadline) || f.t.Context().Err() != nil {
			f.t.Errorf("no node accepts %s %s: %v", method, path, err)
			return
		}
		<-time.After(250 * time.Millisecond)
	}
}

func ignoreBody(r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}

// visitor is one chat, with the words that were sent to it.
type visitor struct {
	token string
	words []string
}

func (f *front) newVisitor() *visitor {
	var got struct{ Token string }
	f.request("POST", "/chat/chat/visitor", "", http.Header{}, func(r io.Reader) error { return json.NewDecoder(r).Decode(&got) })
	return &visitor{token: got.Token}
}

// say sends a word in a chat.
func (f *front) say(v *visitor, word string) {
	v.words = append(v.words, word)
	header := http.Header{"Authorization": {"Bearer " + v.token}, "Idempotency-Key": {word}, "Content-Type": {"application/json"}}
	f.request("POST", "/chat/chat/messages", `{"text":"`+word+`"}`, header, ignoreBody)
}

// transcript returns the texts of a chat, by who wrote them.
func (f *front) transcript(v *visitor) (texts map[string][]string) {
	f.request("GET", "/chat/chat/events", "", http.Header{"Authorization": {"Bearer " + v.token}}, func(r io.Reader) error {
		texts = map[string][]string{}
		for lines := bufio.NewScanner(r); lines.Scan(); {
			if lines.Text() == "event: ready" {
				return nil
			}
			var m struct{ From, By, Text string }
			if data, ok := strings.CutPrefix(lines.Text(), "data:"); ok && json.Unmarshal([]byte(data), &m) == nil {
				if m.By != "" { // the chat shows a person's reply on the agent's side
					m.From = "person"
				}
				texts[m.From] = append(texts[m.From], m.Text)
			}
		}
		return errors.New("the stream ended within the transcript")
	})
	return texts
}

// wantChatAnsweredOnce waits for the replies in a chat, and checks that it has each word and each reply once.
func (f *front) wantChatAnsweredOnce(v *visitor) {
	awaitOnce(f.t, "replies in a chat", func() []string { return f.transcript(v)["agent"] }, v.words)
	wantOnce(f.t, "messages of a chat", f.transcript(v)["visitor"], v.words)
}

// awaitMailbox waits until the seat reads its mailbox. What arrives before it first does so is not answered.
func (f *front) awaitMailbox() {
	eventually(f.t, "the mailbox is read", func() bool {
		return slices.ContainsFunc(f.nodes, func(n *node) bool { return len(n.logged("msg=email_started ")) > 0 })
	})
}

// email sends a word from the address WORD@example.org.
func (f *front) email(word string) {
	f.provider.Deliver(frontAddress, fmt.Sprintf("From: %[1]s@example.org\nTo: %s\nSubject: Hello\nMessage-ID: <%[1]s@example.org>\n\n%[1]s", word, frontAddress))
}

// letters returns the bodies of what the site has sent to an address.
func (f *front) letters(to string) (bodies []string) {
	for _, s := range f.provider.Sent() {
		if slices.Contains(s.To, to) {
			bodies = append(bodies, email.ParseContent(email.Heading{}, s.Raw).Text)
		}
	}
	return bodies
}

// wantEmailAnsweredOnce waits for the replies to the words, and checks that each had one turn and one reply.
func (f *front) wantEmailAnsweredOnce(words []string) {
	awaitOnce(f.t, "replies by e-mail", func() (replies []string) {
		for _, word := range words {
			for _, body := range f.letters(word + "@example.org") {
				if strings.HasPrefix(body, word) { // else it is a notice of a delay
					replies = append(replies, word)
				}
			}
		}
		return replies
	}, words)
	wantOnce(f.t, "turns for e-mail", f.lines("post"), words)
}

// serveCustomers chats and sends e-mail until finish is called, which checks that each message was answered once.
func (c *cluster) serveCustomers(f *front) (finish func()) {
	var (
		visitors      []*visitor
		said, emailed []string
	)
	stopChatting := c.meanwhile(250*time.Millisecond, func(int) {
		// Messages that wait together share a turn, so the next is sent once the last has had its own.
		if len(said) > 0 && !slices.Contains(f.lines("chat"), said[len(said)-1]) {
			return
		}
		const perVisitor = 20
		if len(said)%perVisitor == 0 {
			visitors = append(visitors, f.newVisitor())
		}
		said = append(said, fmt.Sprint("said-", len(said)))
		f.say(visitors[len(visitors)-1], said[len(said)-1])
	})
	f.awaitMailbox()
	stopEmailing := c.meanwhile(250*time.Millisecond, func(int) {
		const maxWaiting = 3 // or a slow machine would build up a backlog
		if len(emailed)-len(f.lines("post")) < maxWaiting {
			emailed = append(emailed, fmt.Sprint("emailed-", len(emailed)))
			f.email(emailed[len(emailed)-1])
		}
	})
	return func() {
		stopChatting()
		stopEmailing()
		for _, v := range visitors {
			f.wantChatAnsweredOnce(v)
		}
		wantOnce(c.t, "turns for chats", f.lines("chat"), said)
		f.wantEmailAnsweredOnce(emailed)
		c.t.Logf("%d chat messages, %d e-mails", len(said), len(emailed))
	}
}

// Three nodes go to this build one at a time under web chat, e-mail and approvals, back, and forward again. Then the
// level rises, if the release's is lower. Sandboxes run throughout.
func TestRollingUpgradeUnderCustomers(t *testing.T) {
	eachOf(t, rollable, upgradeUnderCustomers)
}

func upgradeUnderCustomers(t *testing.T, release build) {
	f, roles := newFront(t)
	f.site = relaySite(t, roles+jobRoles())
	f.storePassword()
	c := f.cluster(release, "--secrets-dir", "secrets")
	f.nodes = c.nodes
	finish := c.serveCustomers(f)
	c.upgradeUnderApprovals(release, "newer.yaml", func(n *node) { n.do("company apply newer.yaml --reason r") })
	finish()
	c.wantLegalHistory()
}
