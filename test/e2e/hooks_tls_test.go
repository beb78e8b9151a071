package e2e_test

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
)

func TestHooksTLS(t *testing.T) {
	t.Parallel()
	cert, key, roots := selfSigned(t)
	p := startNode(t, append([]string{"run", "--data-dir", t.TempDir(), "--api-listen", "127.0.0.1:0", "--company", fileOf(t, "company.yaml", triggerCompany),
		"--hooks-tls-cert", cert, "--hooks-tls-key", key}, hookFlags(t)...)...)
	p.awaitHeld(0, 1, startLimit)
	deliver := func(id, scheme string, config *tls.Config, want bool) {
		t.Helper()
		r, _ := http.NewRequest(http.MethodPost, scheme+"://"+p.hooksAddr()+"/hooks/bearer", strings.NewReader("{}"))
		r.Header, r.Close = http.Header{"Authorization": {"Bearer " + triggerSecret}, "Idempotency-Key": {id}}, true
		resp, err := (&http.Transport{TLSClientConfig: config}).RoundTrip(r)
		if err == nil {
			resp.Body.Close()
		}
		if accepted := err == nil && resp.StatusCode == http.StatusAccepted; accepted != want {
			t.Fatalf("%s: got %v, %v; want accepted = %v", id, resp, err, want)
		}
	}
	deliver("first", "https", &tls.Config{RootCAs: roots}, true)
	deliver("plain", "http", nil, false)
	deliver("tls-1.1", "https", &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS11, MaxVersion: tls.VersionTLS11}, false)

	newCert, newKey, newRoots := selfSigned(t)
	writeFile(t, cert, read(t, newCert))
	deliver("half-renewed", "https", &tls.Config{RootCAs: roots}, true)
	p.await(startLimit, `level=ERROR .*setting=hooks.tls .*does not match`)
	writeFile(t, key, read(t, newKey))
	deliver("renewed", "https", &tls.Config{RootCAs: newRoots}, true)
	p.await(startLimit, "msg=turn_completed .*event=hook:bearer:renewed")
}
