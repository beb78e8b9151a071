package e2e_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// madeUpToken returns a token that Codex can parse.
func madeUpToken(expires time.Time) string {
	claims := fmt.Appendf(nil, `{"exp":%d,"https://api.openai.com/auth":{"chatgpt_account_id":"a"}}`, expires.Unix())

	return "e30." + base64.RawURLEncoding.EncodeToString(claims) + ".x"
}

// loginServer answers as a model, and renews the refresh token "first" once. As a proxy, it also answers for the host
// at which Claude Code renews, with the certificate in the file that it returns.
func loginServer(t *testing.T) (url, certificate string) {
	var spent atomic.Bool
	model := &countingModel{script: []string{"done"}}
	answer := func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/oauth/token") {
			model.ServeHTTP(w, r)
			return
		}
		if body, _ := io.ReadAll(r.Body); !bytes.Contains(body, []byte("first")) || spent.Swap(true) {
			http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":%[1]q,"id_token":%[1]q,"refresh_token":"second","expires_in":28800,"scope":"user:inference"}`, madeUpToken(time.Now().Add(240*time.Hour)))
	}

	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // fails for no known curve
	cert := &x509.Certificate{
		Subject: pkix.Name{CommonName: "made up"}, DNSNames: []string{"platform.claude.com"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}

	secure := httptest.NewUnstartedServer(http.HandlerFunc(answer))
	secure.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	secure.StartTLS()
	t.Cleanup(secure.Close)

	plain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect {
			answer(w, r)
		} else if err := tunnelTo(w, secure.Listener.Addr().String()); err != nil {
			t.Log(err)
		}
	}))
	t.Cleanup(plain.Close)

	return plain.URL, fileOf(t, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
}

// tunnelTo answers CONNECT with a connection to address, whichever host was asked for.
func tunnelTo(w http.ResponseWriter, address string) error {
	server, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer server.Close()

	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	defer client.Close()

	fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() { _, _ = io.Copy(server, client) }()
	_, err = io.Copy(client, server)

	return err
}

// TestInteropAgentsRenewTheUsersLogin, although they are isolated, and leave nothing else in its folder.
func TestInteropAgentsRenewTheUsersLogin(t *testing.T) {
	needsAgents(t)
	for agent, c := range map[string]struct{ file, login, args string }{
		"claude-code": {".claude/.credentials.json", `{"claudeAiOauth":{"accessToken":%q,"refreshToken":"first","expiresAt":1,"scopes":["user:inference"]}}`, `[]`},
		"codex": {
			".codex/auth.json", `{"tokens":{"access_token":%[1]q,"id_token":%[1]q,"refresh_token":"first","account_id":"a"},"last_refresh":"2020-01-01T00:00:00Z"}`,
			`[-c, model_provider=local, -c, 'model_providers.local={name="local",base_url="{url}/v1",requires_openai_auth=true,wire_api="responses"}', -c, 'chatgpt_base_url={url}']`,
		},
	} {
		t.Run(agent, func(t *testing.T) {
			url, certificate := loginServer(t)
			home := t.TempDir()
			login := filepath.Join(home, c.file)
			if err := os.Mkdir(filepath.Dir(login), 0o700); err != nil {
				t.Fatal(err)
			}
			writeFile(t, login, fmt.Sprintf(c.login, madeUpToken(time.Unix(1, 0))))

			startCompany(t, strings.ReplaceAll(fmt.Sprintf(`company: {name: Acme}
roles:
  - handle: clerk
    dir: %q
    env: {HOME: %q, NODE_EXTRA_CA_CERTS: %q, HTTPS_PROXY: "{url}", ANTHROPIC_BASE_URL: "{url}", CODEX_REFRESH_TOKEN_URL_OVERRIDE: "{url}/oauth/token"}
    runner: {agent: %s, prompt: Help., args: %s, timeout: 2m}
`, filepath.Dir(certificate), home, certificate, agent, c.args), "{url}", url)).must(nil, "send", "clerk", "--data", "{}", "--wait=2m")

			kept, _ := os.ReadFile(login)
			if entries, _ := os.ReadDir(filepath.Dir(login)); !bytes.Contains(kept, []byte("second")) || len(entries) != 1 {
				t.Errorf("it left the login %s, in %v", kept, entries)
			}
		})
	}
}
