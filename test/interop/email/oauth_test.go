package email_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// An issuer hands out access tokens, and tells Dovecot whose they are. They are as long as Microsoft's.
type issuer struct {
	mu     sync.Mutex
	owners map[string]string // by token
	issued int
}

const tokenPrefix = "access-token-"

func (i *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	if r.URL.Path == "/introspect" {
		owner, active := i.owners[r.FormValue("token")]
		fmt.Fprintf(w, `{"active": "%t", "email": "%s@shop.example"}`, active, owner)
		return
	}
	owner := map[string]string{
		"client_credentials mail/.default": "support",
		"refresh_token 1//refresh":         "sales",
	}[r.FormValue("grant_type")+" "+r.FormValue("scope")+r.FormValue("refresh_token")]
	if owner == "" || r.PostFormValue("client_secret") != password {
		http.Error(w, `{"error": "invalid_client"}`, http.StatusUnauthorized)
		return
	}
	i.issued++
	token := fmt.Sprintf("%s%02000d", tokenPrefix, i.issued)
	i.owners[token] = owner
	fmt.Fprintf(w, `{"access_token": %q, "token_type": "Bearer", "expires_in": 3600}`, token)
}

// revoke ends all tokens, and returns how many there have been.
func (i *issuer) revoke() int {
	i.mu.Lock()
	defer i.mu.Unlock()
	clear(i.owners)
	return i.issued
}

// takeTokens makes Dovecot take the issuer's tokens, also for SMTP at the returned address, which leads to Mailpit.
func (s *site) takeTokens(issuerURL string) (submission string) {
	s.dovecot.KillGroup()
	s.must(os.RemoveAll(filepath.Join(s.dir, "run")))
	s.must(os.Chmod(s.write("oauth2.conf", "introspection_mode = post\nintrospection_url = "+issuerURL+"/introspect\n"+
		"username_attribute = email\nactive_attribute = active\nactive_value = true\n"), 0o644))
	submission = natstest.FreePorts(s.tb, 1)[0]
	_, port, _ := strings.Cut(submission, ":")
	_, relay, _ := strings.Cut(s.smtp, ":")
	config, err := os.ReadFile(filepath.Join(s.dir, "dovecot.conf"))
	s.must(err)
	s.write("dovecot.conf", strings.NewReplacer("DIR", s.dir, "PORT", port, "RELAY", relay).Replace(`auth_mechanisms = plain xoauth2
auth_failure_delay = 0
passdb {
  driver = oauth2
  mechanisms = xoauth2
  args = DIR/oauth2.conf
  result_failure = return-fail
}
submission_relay_host = 127.0.0.1
submission_relay_port = RELAY
submission_relay_ssl = smtps
submission_relay_ssl_verify = no
submission_relay_user = relay
submission_relay_password = relay
service submission-login {
  chroot =
  inet_listener submission {
    port = PORT
    ssl = yes
  }
}
`)+strings.Replace(string(config), "protocols = imap", "protocols = imap submission", 1))
	s.startDovecot()
	return submission
}

// filed returns how many messages a folder has, if all are seen.
func (s *site) filed(name, folder string) uint32 {
	c, err := s.login(name, nil)
	s.must(err)
	defer c.Close()
	status, err := c.Status(folder, &imap.StatusOptions{NumMessages: true, NumUnseen: true}).Wait()
	if err != nil || *status.NumUnseen > 0 {
		return 0
	}
	return *status.NumMessages
}

func TestRealServersWithOAuth(t *testing.T) {
	const sent = "Gesendete Entwürfe"
	s, tokens := newSite(t), &issuer{owners: map[string]string{}}
	endpoint := httptest.NewServer(tokens)
	defer endpoint.Close()
	submission := s.takeTokens(endpoint.URL)
	s.must(os.Mkdir(filepath.Join(s.dir, "secrets"), 0o700))
	s.write("secrets/client", password+"\n")
	s.write("secrets/refresh", "1//refresh\n")
	s.write("agent.sh", agent)
	doc, grants := "company: {name: Shop}\nroles:\n", map[string]string{"support": "scopes: mail/.default", "sales": `refresh_token: "${secret:refresh}"`}
	for name, grant := range grants {
		doc += fmt.Sprintf(`  - handle: %s
    runner: {exec: [sh, %s/agent.sh]}
    email_account: {address: %[1]s@shop.example, imap: "imaps://%[3]s", smtp: "smtps://%[4]s", allow: ["*"], sent: %[5]s,
      oauth: {token_url: "%[6]s/token", client_id: shop, client_secret: "${secret:client}", %[7]s}}
`, name, s.dir, s.imap, submission, sent, endpoint.URL, grant)
	}
	s.write("company.yaml", doc)
	f := &fleet{site: s, brokers: natstest.R1(t), nodes: map[string]*launcher.Process{}}
	f.start("a")
	s.await("both seats connect", func() bool { return f.logged("email_started") == 2 })

	n := 0
	for round := 1; round <= 2; round++ { // the second begins with tokens that Dovecot refuses
		for name := range grants {
			n++
			s.deliver(name, letter(customer(n), n))
			f.answered(n)
			s.await("a copy in the sent folder", func() bool { return s.filed(name, sent) == uint32(round) })
		}
		if issued := tokens.revoke(); issued != n {
			t.Errorf("%d tokens were issued, want %d", issued, n)
		}
	}
	if reply := f.replies()[id(1)]; len(reply) != 1 || !strings.Contains(reply[0].raw, "Is it order 1?") || f.logged(tokenPrefix) > 0 {
		t.Errorf("the reply is %v, and the node log has %d tokens", reply, f.logged(tokenPrefix))
	}
}
