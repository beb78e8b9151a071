package email_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/mail"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const password = `pass"wörd` // needs an IMAP literal

// site has Dovecot and Mailpit, both with TLS and passwords.
type site struct {
	tb              testing.TB
	dir             string
	imap, smtp, api string
	certs           broker.Certificates
	dovecot         *launcher.Process
	fetched         map[string]reply // by Mailpit's id
}

// run starts a program in a process group of its own.
func (s *site) run(path string, args ...string) *launcher.Process {
	cmd := exec.Command(path, args...)
	cmd.Dir, cmd.Env = s.dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "SSL_CERT_FILE=" + s.certs.CA}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = 5 * time.Second // a child that has left the group may keep the output open
	p := launcher.Run(s.tb, cmd, 30)
	s.tb.Cleanup(p.KillGroup)
	return p
}

func (s *site) must(err error) {
	s.tb.Helper()
	if err != nil {
		s.tb.Fatal(err)
	}
}

func (s *site) write(name, text string) string {
	path := filepath.Join(s.dir, name)
	s.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (s *site) await(what string, ok func() bool) {
	s.tb.Helper()
	fleettest.Eventually(s.tb, 40*time.Second, what, ok)
}

func newSite(tb testing.TB) *site {
	mailpit := os.Getenv("TENURE_MAILPIT")
	if mailpit == "" {
		tb.Skip("make ci-full ONLY=mail runs this")
	}
	ports := natstest.FreePorts(tb, 3)
	s := &site{tb: tb, dir: tb.TempDir(), imap: ports[0], smtp: ports[1], api: ports[2], fetched: map[string]reply{}}
	s.must(os.Chmod(filepath.Dir(s.dir), 0o711)) // Dovecot drops root's rights
	s.must(os.Chmod(s.dir, 0o711))
	s.certs = natstest.Certificates(tb, s.dir)
	s.configureDovecot()
	s.startDovecot()
	logins := s.write("logins", "relay:relay\nsupport@shop.example:"+password+"\nsales@shop.example:"+password+"\n")
	s.run(mailpit, "--listen", s.api, "--smtp", s.smtp, "--database", "mailpit.db", "--max", "0", "--disable-version-check",
		"--smtp-disable-rdns", "--smtp-auth-file", logins, "--smtp-require-tls", "--smtp-tls-cert", s.certs.Cert, "--smtp-tls-key", s.certs.Key)
	s.await("Mailpit", func() bool { return s.get("messages") != nil })
	return s
}

func (s *site) configureDovecot() {
	me, err := user.Current()
	s.must(err)
	owner, service := me.Uid+" gid="+me.Gid, ""
	if me.Uid == "0" {
		owner = "65534 gid=65534"
	} else {
		group, err := user.LookupGroupId(me.Gid)
		s.must(err)
		service = fmt.Sprintf("default_login_user = %s\ndefault_internal_user = %[1]s\ndefault_internal_group = %s\n", me.Username, group.Name)
	}
	s.must(os.Mkdir(filepath.Join(s.dir, "mail"), 0o700))
	s.must(os.Chmod(filepath.Join(s.dir, "mail"), 0o777))
	_, port, _ := strings.Cut(s.imap, ":")
	s.must(os.Chmod(s.write("passwords", "support@shop.example:{PLAIN}"+password+"\nsales@shop.example:{PLAIN}"+password+"\n"), 0o644))
	s.write("dovecot.conf", service+strings.NewReplacer("DIR", s.dir, "PORT", port, "OWNER", owner).Replace(`protocols = imap
listen = 127.0.0.1
base_dir = DIR/run
state_dir = DIR/state
log_path = /dev/stderr
ssl_cert = <DIR/cert.pem
ssl_key = <DIR/key.pem
first_valid_uid = 1
mail_location = maildir:~/Maildir
passdb {
  driver = passwd-file
  args = DIR/passwords
}
userdb {
  driver = static
  args = uid=OWNER home=DIR/mail/%n
}
service anvil {
  chroot =
}
service imap-login {
  chroot =
  inet_listener imap {
    port = 0
  }
  inet_listener imaps {
    port = PORT
  }
}
`))
}

func (s *site) startDovecot() {
	s.dovecot = s.run("dovecot", "-F", "-c", filepath.Join(s.dir, "dovecot.conf"))
	s.await("Dovecot", func() bool {
		c, err := s.login("support", nil)
		return err == nil && c.Close() == nil
	})
}

func (s *site) login(name string, handler *imapclient.UnilateralDataHandler) (*imapclient.Client, error) {
	roots := x509.NewCertPool()
	pem, _ := os.ReadFile(s.certs.CA)
	roots.AppendCertsFromPEM(pem)
	c, err := imapclient.DialTLS(s.imap, &imapclient.Options{TLSConfig: &tls.Config{RootCAs: roots}, UnilateralDataHandler: handler})
	if err != nil {
		return nil, err
	}
	s.tb.Cleanup(func() { c.Close() })
	return c, c.Login(name+"@shop.example", password).Wait()
}

// deliver puts messages into an account.
func (s *site) deliver(name string, messages ...string) {
	c, err := s.login(name, nil)
	s.must(err)
	defer c.Close()
	for _, m := range messages {
		cmd := c.Append("INBOX", int64(len(m)), nil)
		io.WriteString(cmd, m)
		s.must(cmd.Close())
		_, err := cmd.Wait()
		s.must(err)
	}
}

// renumber does what a careless restore does: Dovecot loses its UIDs and indexes, and each file gets a new date.
func (s *site) renumber(name string) {
	s.dovecot.KillGroup()
	s.must(os.RemoveAll(filepath.Join(s.dir, "run")))
	maildir := filepath.Join(s.dir, "mail", name, "Maildir")
	lists, _ := filepath.Glob(filepath.Join(maildir, "dovecot*"))
	for _, path := range lists {
		s.must(os.Remove(path))
	}
	files, _ := filepath.Glob(filepath.Join(maildir, "*", "*"))
	for _, path := range files {
		s.must(os.Chtimes(path, time.Now(), time.Now()))
	}
	s.startDovecot()
}

func (s *site) get(path string) []byte {
	response, err := http.Get("http://" + s.api + "/api/v1/" + path)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return body
}

type reply struct {
	mail.Header
	raw string
}

// replies returns all that Mailpit has got, by the message that it answers.
func (s *site) replies() map[string][]reply {
	var list struct{ Messages []struct{ ID string } }
	s.must(json.Unmarshal(s.get("messages?limit=1000"), &list))
	all := map[string][]reply{}
	for _, m := range list.Messages {
		r, known := s.fetched[m.ID]
		if !known {
			raw := s.get("message/" + m.ID + "/raw")
			parsed, err := mail.ReadMessage(bytes.NewReader(raw))
			if err != nil {
				continue // Mailpit is still storing it
			}
			r = reply{parsed.Header, string(raw)}
			s.fetched[m.ID] = r
		}
		all[r.Get("In-Reply-To")] = append(all[r.Get("In-Reply-To")], r)
	}
	return all
}
