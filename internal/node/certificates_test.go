package node_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/fleet/certs/certstest"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node"
)

func TestEveryKeyOfACertificateIsWatched(t *testing.T) {
	namesCertificate := regexp.MustCompile(`[._](certs?|certificates?|ca)(_file)?$`)
	for _, key := range nodeconfig.Paths() {
		if namesCertificate.MatchString(key) != slices.Contains(certs.Keys, key) {
			t.Errorf("%s: a certificate belongs into certs.Keys, the node's certs.Set and `config check`", key)
		}
	}
}

// certifiedNode is a real node whose API has TLS.
type certifiedNode struct {
	t      *testing.T
	url    string
	client *http.Client
}

const certifiedToken = "0123456789abcdef"

func runCertified(t *testing.T, cfg nodeconfig.Config, authority *certstest.Cert) certifiedNode {
	t.Helper()
	dir := t.TempDir()
	cfg.Node.ID = "a"
	cfg.DataDir = filepath.Join(dir, "data")
	cfg.API.Listen = "127.0.0.1:0"
	cfg.API.Tokens = filepath.Join(dir, "tokens")

	companyFile := filepath.Join(dir, "company.yaml")
	for file, text := range map[string]string{cfg.API.Tokens: "ada:" + certifiedToken + " admin", companyFile: "company: {name: Acme}\nroles: [{handle: dev, runner: {echo: {}}}]"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	doc, err := roster.ReadDocument(companyFile)
	if err != nil {
		t.Fatal(err)
	}

	ctx, stop := context.WithCancel(t.Context())
	up := make(chan string, 1)
	go func() {
		defer close(up)
		if err := node.Run(ctx, node.Start{Config: cfg, Company: doc, Stderr: t.Output(), Up: func(url string, _ company.Company) { up <- url }}); err != nil {
			t.Error(err)
		}
	}()
	t.Cleanup(func() {
		stop()
		<-up
	})

	roots := x509.NewCertPool()
	roots.AddCert(authority.Certificate)

	return certifiedNode{t, <-up, &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}}
}

// expires checks the metric of each key.
func (n certifiedNode) expires(want map[string]*certstest.Cert) {
	n.t.Helper()
	req, err := http.NewRequestWithContext(n.t.Context(), http.MethodGet, n.url+"/metrics", nil)
	if err != nil {
		n.t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+certifiedToken)

	resp, err := n.client.Do(req)
	if err != nil {
		n.t.Fatal(err)
	}
	defer resp.Body.Close()
	page, err := io.ReadAll(resp.Body)
	if err != nil {
		n.t.Fatal(err)
	}

	got := regexp.MustCompile(`(?m)^tenure_certificate_expiry_timestamp_seconds(.*)$`).FindAllString(string(page), -1)
	for key, cert := range want {
		if series := fmt.Sprintf("{key=%q} %g", key, float64(cert.NotAfter.Unix())); !strings.Contains(strings.Join(got, "\n"), series) {
			n.t.Errorf("got %q, want %s", got, series)
		}
	}
}

func TestTheMetricFollowsTheCertificatesInUse(t *testing.T) {
	dir := t.TempDir()
	ca := certstest.New(t, "ca", nil, time.Now().AddDate(0, 0, 20))
	old := certstest.New(t, "a", ca, time.Now().AddDate(0, 0, 10))
	renewed := certstest.New(t, "a", ca, time.Now().AddDate(5, 0, 0))
	caFile := certstest.Write(t, filepath.Join(dir, "ca.pem"), ca, certstest.New(t, "other", nil, renewed.NotAfter))
	file := certstest.Write(t, filepath.Join(dir, "node.pem"), old)

	cfg := nodeconfig.Default()
	cfg.Stream.TLS = nodeconfig.StreamTLSSection{Cert: file, Key: file, CA: caFile}
	cfg.API.TLS = nodeconfig.TLSSection{Cert: file, Key: file}
	cfg.Hooks.Listen = "127.0.0.1:0"
	cfg.Hooks.TLS = cfg.API.TLS

	node := runCertified(t, cfg, ca)
	uses := func(own *certstest.Cert) {
		t.Helper()
		want := map[string]*certstest.Cert{}
		for _, key := range certs.Keys {
			want[key] = own
		}
		want[certs.StreamCA] = ca
		node.expires(want)
	}
	uses(old)

	if err := os.WriteFile(file, []byte("half written"), 0o600); err != nil {
		t.Fatal(err)
	}
	uses(old)

	certstest.Write(t, file, renewed)
	certstest.Write(t, caFile, ca.Extended(t, renewed.NotAfter))
	uses(renewed)
}

func TestAClientWatchesTheAuthorityOfItsServer(t *testing.T) {
	dir := t.TempDir()
	theirs := certstest.New(t, "theirs", nil, time.Now().AddDate(0, 0, 20))
	ours := certstest.New(t, "ours", nil, time.Now().AddDate(5, 0, 0))
	serverFile := certstest.Write(t, filepath.Join(dir, "server.pem"), certstest.New(t, "server", theirs, ours.NotAfter))
	file := certstest.Write(t, filepath.Join(dir, "node.pem"), certstest.New(t, "a", ours, ours.NotAfter))
	bundle := certstest.Write(t, filepath.Join(dir, "ca.pem"), ours, theirs)
	servers := natstest.R3Encrypted(t, broker.Certificates{Cert: serverFile, Key: serverFile, CA: bundle})

	cfg := nodeconfig.Default()
	cfg.Stream.Type = nodeconfig.StreamExternal
	cfg.Stream.URLs = []string{servers.Server(0).NodeURL()}
	cfg.Stream.Replicas = 3
	cfg.Stream.TLS = nodeconfig.StreamTLSSection{Cert: file, Key: file, CA: bundle}
	cfg.API.TLS = nodeconfig.TLSSection{Cert: file, Key: file}

	runCertified(t, cfg, ours).expires(map[string]*certstest.Cert{certs.StreamCA: theirs})
}
