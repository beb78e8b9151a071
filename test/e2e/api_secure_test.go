package e2e_test

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestAPIAsksForTokens: a node whose file names tokens answers nobody else, and
// what is done with one is done in its name.
func TestAPIAsksForTokens(t *testing.T) {
	tokens := fileOf(t, "tokens", "# who may operate\n\ncarol:0123456789abcdef admin\n")
	node := startNode(t, "run", "--node-id", "a", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--api-tokens", tokens,
		"--company", echoFile(t, 1))
	node.awaitHeld(0, 1, startLimit) // by then it has read the log
	if _, errs, code := node.tenure("node", "cordon", "a", "--reason", "x"); code != exitcode.Failed || !strings.Contains(errs, "asks for a token") {
		t.Errorf("without a token: exit %d %s", code, errs)
	}
	wrong := fileOf(t, "token", "fedcba9876543210")
	if _, errs, code := node.tenure("--token-file", wrong, "node", "ls"); code != exitcode.Failed || !strings.Contains(errs, "does not accept the token") {
		t.Errorf("with another token: exit %d %s", code, errs)
	}
	mine := fileOf(t, "token", "0123456789abcdef\n")
	node.must(nil, "--token-file", mine, "node", "cordon", "a", "--reason", "x")
	node.await(30*time.Second, `msg=operator_command command=node-cordon actor=carol reason=x`)
}

// TestAPISpeaksTLS: with a certificate in the node file, and nothing else.
func TestAPISpeaksTLS(t *testing.T) {
	cert, key, roots := selfSigned(t)
	node := startNode(t, "run", "--node-id", "a", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--api-tls-cert", cert, "--api-tls-key", key)
	if !strings.HasPrefix(node.url, "https://") {
		t.Errorf("it says that it answers at %s", node.url)
	}
	trusting := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, node.url+"/health", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := trusting.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Errorf("over TLS: got %s", resp.Status)
	}
	if _, errs, code := node.tenure("--addr", strings.Replace(node.url, "https", "http", 1), "node", "ls"); code != exitcode.Failed || !strings.Contains(errs, "speaks TLS") {
		t.Errorf("in the clear: exit %d %s", code, errs)
	}
	if _, errs, code := node.tenure("node", "ls"); code != exitcode.Failed || !strings.Contains(errs, "name its file with SSL_CERT_FILE") {
		t.Errorf("without its authority: exit %d %s", code, errs)
	}
}
