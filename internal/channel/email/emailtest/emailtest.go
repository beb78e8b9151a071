// Package emailtest is an IMAP and an SMTP server in memory, for tests. It opens no socket, and works in synctest.
package emailtest

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"math/big"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
	"github.com/emersion/go-smtp"
)

// Host is the name on the servers' certificate. Any other name reaches them too; localhost does so from loopback.
const Host = "mail.shop.example"

// Password is that of every account.
const Password = "correct-horse"

// Provider hosts accounts. SMTP delivers to them, and keeps a copy of all that it accepts.
type Provider struct {
	Roots *x509.CertPool

	users   *imapmemserver.Server
	ports   map[string]*listener
	tls     *tls.Config
	serving sync.WaitGroup
	ended   <-chan struct{} // with the test

	mu       sync.Mutex // guards what follows
	faults   Faults
	accounts map[string]*imapmemserver.User
	conns    []net.Conn
	wire     bytes.Buffer
	sent     []Submission
	grants   []string // the grant_type of each access token, in order
	revoked  int      // how many of the oldest tokens are refused
	copies   []Copy
}

// Faults make the servers misbehave.
type Faults struct {
	Down        bool   // no connection is accepted
	NoIdle      bool   // IDLE is not offered
	NoStartTLS  bool   // STARTTLS is not offered, and passwords are taken without it
	Poison      uint32 // the content of this UID cannot be fetched
	PoisonKills bool   // and trying ends the connection
	Refuse      int    // SMTP's response to a recipient
	NoOAuth     bool   // SMTP does not offer XOAUTH2
	NoCreate    bool   // no folder can be created
	Full        bool   // no message can be appended
	HangAppend  bool   // appending gets no response
	LoseMessage bool   // the next submission ends without a response, and is lost
	LoseAnswer  bool   // the next submission ends without a response, and is delivered
}

// A Submission is a message that SMTP has accepted.
type Submission struct {
	From string
	To   []string
	Raw  []byte
}

// A Copy is a message that a client has appended to a folder.
type Copy struct {
	Folder string
	Flags  []imap.Flag
	Raw    []byte
}

// New starts the servers, on the ports 143, 993, 587 and 465, with an empty account for each address.
func New(tb testing.TB, addresses ...string) *Provider {
	p := &Provider{users: imapmemserver.New(), accounts: map[string]*imapmemserver.User{}, ports: map[string]*listener{}}
	p.ended = tb.Context().Done()
	p.certify(tb)
	for _, address := range addresses {
		user := imapmemserver.NewUser(address, Password)
		_ = user.Create("INBOX", nil) // it is new
		p.users.AddUser(user)
		p.accounts[address] = user
	}
	quiet := log.New(io.Discard, "", 0)
	for variant, config := range map[string]*tls.Config{"": p.tls, "plain": nil} {
		reading := imapserver.New(&imapserver.Options{NewSession: p.imapSession, TLSConfig: config, InsecureAuth: true, Logger: quiet})
		sending := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) { return &smtpSession{p: p, conn: c}, nil }))
		sending.TLSConfig, sending.AllowInsecureAuth, sending.ErrorLog = config, true, quiet
		for port, serve := range map[string]func(net.Listener) error{"imap": reading.Serve, "smtp": sending.Serve} {
			l := &listener{conns: make(chan net.Conn), closed: make(chan struct{})}
			p.ports[port+variant] = l
			p.serving.Go(func() { _ = serve(l) })
		}
	}
	tb.Cleanup(func() {
		p.Fail(Faults{Down: true})
		for _, l := range p.ports {
			_ = l.Close()
		}
		p.serving.Wait()
	})
	return p
}

func (p *Provider) certify(tb testing.TB) {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{Host}, NotAfter: time.Now().AddDate(10, 0, 0)}
	der, err := x509.CreateCertificate(nil, template, template, public, private)
	if err != nil {
		tb.Fatal(err)
	}
	leaf, _ := x509.ParseCertificate(der)
	p.Roots = x509.NewCertPool()
	p.Roots.AddCert(leaf)
	// A pipe has no buffer for a ticket that nobody reads.
	p.tls = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}, SessionTicketsDisabled: true}
}

// Fail replaces the faults. Down also ends all connections.
func (p *Provider) Fail(f Faults) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.faults = f; f.Down {
		for _, c := range p.conns {
			_ = c.Close()
		}
		p.conns = nil
	}
}

func (p *Provider) fault() Faults {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.faults
}

// Dial connects to a server by its port.
func (p *Provider) Dial(ctx context.Context, _, addr string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(addr)
	near, far := net.Pipe()
	p.mu.Lock()
	f := p.faults
	p.conns = append(p.conns, far)
	p.mu.Unlock()
	name := map[string]string{"143": "imap", "993": "imap", "587": "smtp", "465": "smtp"}[port]
	if f.Down || name == "" || ctx.Err() != nil {
		return nil, errors.New("connection refused")
	}
	if port == "993" || port == "465" {
		far = tls.Server(far, p.tls)
	} else if f.NoStartTLS {
		name += "plain"
	}
	select {
	case p.ports[name].conns <- far:
		return &tap{Conn: near, p: p, local: host == "localhost", noIdle: f.NoIdle}, nil
	case <-p.ports[name].closed:
		return nil, net.ErrClosed
	}
}

// Deliver puts a message into an account.
func (p *Provider) Deliver(to, message string) { p.DeliverAt(to, message, time.Now()) }

// DeliverAt puts a message into an account, with that INTERNALDATE.
func (p *Provider) DeliverAt(to, message string, at time.Time) {
	if user := p.accounts[to]; user != nil {
		message = strings.ReplaceAll(strings.ReplaceAll(message, "\r\n", "\n"), "\n", "\r\n")
		_, _ = user.Append("INBOX", strings.NewReader(message), &imap.AppendOptions{Time: at}) // the folder exists
	}
}

// Empty replaces an account's inbox by an empty one with another UIDVALIDITY. The servers should be Down.
func (p *Provider) Empty(address string) {
	_ = p.accounts[address].Delete("INBOX")
	_ = p.accounts[address].Create("INBOX", nil)
}

// Sent returns what SMTP has accepted.
func (p *Provider) Sent() []Submission {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.sent)
}

// Copies returns what clients have appended.
func (p *Provider) Copies() []Copy {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.copies)
}

// Wire returns all that clients have written, as an eavesdropper sees it.
func (p *Provider) Wire() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wire.String()
}

// A tap is the client's end of a connection.
type tap struct {
	net.Conn
	p             *Provider
	local, noIdle bool
}

func (t *tap) Write(b []byte) (int, error) {
	t.p.mu.Lock()
	t.p.wire.Write(b)
	t.p.mu.Unlock()
	return t.Conn.Write(b)
}

// Read hides IDLE, which the library's server always offers.
func (t *tap) Read(b []byte) (int, error) {
	n, err := t.Conn.Read(b)
	if t.noIdle {
		copy(b, bytes.ReplaceAll(b[:n], []byte(" IDLE"), []byte(" XXXX")))
	}
	return n, err
}

func (t *tap) RemoteAddr() net.Addr {
	if t.local {
		return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	}
	return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)}
}

type listener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (*listener) Addr() net.Addr { return &net.TCPAddr{} }
