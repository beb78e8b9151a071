package e2e_test

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestOtherUsersStayOut: a node that was told of no tokens takes one that it minted, which
// the commands of its user find and those of others do not. Without it nobody makes the
// node run a program of his.
func TestOtherUsersStayOut(t *testing.T) {
	data := t.TempDir()
	node := startNode(t, "run", "--node-id", "a", "--data-dir", data, "--api-listen", "127.0.0.1:0", "--company", echoFile(t, 1))
	node.awaitHeld(0, 1, startLimit)
	node.must(nil, "fleet")
	node.must(nil, "--addr", strings.Replace(node.url, "127.0.0.1", "localhost", 1), "fleet")
	state := os.Getenv("XDG_STATE_HOME")
	token := filepath.Join(data, "token")
	for _, path := range []string{token, filepath.Join(state, "tenure", "tokens", strings.TrimPrefix(node.url, "http://"))} {
		if info, err := os.Lstat(path); err != nil || info.Mode() != 0o600 {
			t.Errorf("%s: got %v, %v; want a file of mode 0600", path, info, err)
		}
	}

	ran := filepath.Join(t.TempDir(), "ran")
	evil := fileOf(t, "company.yaml", "company: {name: Acme}\nroles:\n  - {handle: lead, title: L, runner: {exec: [touch, "+ran+"]}}\n")
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	_, errs, code := node.tenure("company", "apply", evil, "--yes", "--reason", "x")
	if code != exitcode.Failed || !strings.Contains(errs, "asks for a token") || !strings.Contains(errs, "--token-file or TENURE_TOKEN_FILE") {
		t.Errorf("another user's apply: got exit %d %s", code, errs)
	}
	for _, args := range [][]string{{"send", "seat-0000"}, {"fleet"}, {"audit"}, {"event", "tail"}} {
		if _, errs, code := node.tenure(args...); code != exitcode.Failed || !strings.Contains(errs, "asks for a token") {
			t.Errorf("another user's %s: got exit %d %s", args[0], code, errs)
		}
	}
	if !node.ready() {
		t.Error("/ready is not open to others")
	}
	node.must(nil, "--token-file", token, "fleet")
	t.Setenv("TENURE_TOKEN_FILE", token)
	node.must(nil, "fleet")
	t.Setenv("TENURE_TOKEN_FILE", "")

	// A restart keeps the token. Where the user has no folder, the node says what to do.
	minted := read(t, token)
	node.stop()
	node = launchIn(t, "", []string{"XDG_STATE_HOME=", "HOME="}, "run", "--node-id", "a", "--data-dir", data, "--api-listen", "127.0.0.1:0")
	node.await(startLimit, `msg=api_token_not_left .*file=`+token+` .*--token-file`)
	node.awaitAPI(startLimit)
	if read(t, token) != minted {
		t.Error("the restarted node has another token")
	}
	node.must(nil, "--token-file", token, "fleet")
}

// TestRenewedFiles: certificate and tokens that are renewed on disk are in force without a
// restart; what cannot be used leaves in force what was, and is complained of; SIGHUP has
// them read again and ends nothing.
func TestRenewedFiles(t *testing.T) {
	cert, key, roots := selfSigned(t)
	tokens := fileOf(t, "tokens", "ann:0123456789abcdef admin\n")
	node := startNode(t, "run", "--node-id", "a", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0",
		"--api-tls-cert", cert, "--api-tls-key", key, "--api-tokens", tokens, "--company", echoFile(t, 1))
	node.awaitHeld(0, 1, startLimit)
	check := func(what string, roots *x509.CertPool, token string, want int) {
		t.Helper()
		trusting := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, node.url+"/query/fleet", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := trusting.Do(req)
		if err != nil {
			t.Errorf("%s: %v", what, err)
			return
		}
		_ = resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("%s: got %s, want %d", what, resp.Status, want)
		}
	}
	check("at the start", roots, "0123456789abcdef", http.StatusOK)

	newCert, newKey, newRoots := selfSigned(t)
	writeFile(t, cert, read(t, newCert))
	writeFile(t, tokens, "bob:fedcba98")
	check("half of them written", roots, "0123456789abcdef", http.StatusOK)
	node.await(startLimit, `level=ERROR msg=api_files_kept setting=api.tls .*does not match`)
	node.await(startLimit, `level=ERROR msg=api_files_kept setting=api.tokens .*tokens:1: `)
	writeFile(t, tokens, "# nobody\n")
	check("no token left", roots, "0123456789abcdef", http.StatusOK)
	node.await(startLimit, `level=ERROR msg=api_files_kept setting=api.tokens .*holds no token`)
	writeFile(t, tokens, "ann:0123456789abcdef admin\nbob:fedcba9876543210\n")
	check("a token without a role", roots, "fedcba9876543210", http.StatusUnauthorized)
	node.await(startLimit, `level=ERROR msg=api_files_kept setting=api.tokens .*tokens:2: the token has no role`)

	writeFile(t, key, read(t, newKey))
	writeFile(t, tokens, "bob:fedcba9876543210 admin\n")
	check("the old token", newRoots, "0123456789abcdef", http.StatusUnauthorized)
	check("the new token", newRoots, "fedcba9876543210", http.StatusOK)

	mark := node.mark()
	node.Signal(syscall.SIGHUP)
	node.awaitFrom(mark, startLimit, `msg=api_files_renewed setting=api.tokens`)
	node.awaitFrom(mark, startLimit, `msg=api_files_renewed setting=api.tls`)
	check("after SIGHUP", newRoots, "fedcba9876543210", http.StatusOK)
	if all, _ := node.Log.From(mark); strings.Contains(strings.Join(all, "\n"), "seat_detached") {
		t.Errorf("SIGHUP moved seats:\n%s", strings.Join(all, "\n"))
	}
	if code := node.stop(); code != exitcode.Fine {
		t.Errorf("got exit %d", code)
	}
}

// TestDevEndsWithItsTerminal: the hangup of a closed terminal has dev give its seats back.
func TestDevEndsWithItsTerminal(t *testing.T) {
	// A child inherits that the signal is ignored, as under nohup, but no handler of it.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGHUP)
	defer signal.Stop(handled)
	node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0")
	node.awaitHeld(0, 5, startLimit)
	node.Signal(syscall.SIGHUP)
	node.await(startLimit, `msg=node_emptied`)
	if err := node.Wait(startLimit); err != nil {
		t.Fatal("it runs on without a terminal: ", err)
	}
	if code := node.ExitCode(); code != exitcode.Fine {
		t.Errorf("got exit %d", code)
	}
}
