// Package clitest has the helpers that the tests of the command line share with those in test/e2e.
package clitest

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// File makes a file with that text, in a folder of its own.
func File(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), name)
	WriteFile(t, path, text)
	return path
}

// WriteFile writes a file that only its owner can read.
func WriteFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// ReadFile returns the text of a file.
func ReadFile(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// CompanyFile writes a company of echo seats, each with what its line adds.
func CompanyFile(t *testing.T, name string, seats ...string) string {
	t.Helper()
	text := "# Acme\ncompany: {name: Acme}\nroles:\n"
	for _, s := range seats {
		text += "  - {" + s + "}\n"
	}
	return File(t, name, text)
}

// SeatLine is an echo seat for CompanyFile. more begins with a comma, and adds keys to it.
func SeatLine(handle, more string) string {
	return "handle: " + handle + ", runner: {echo: {}}" + more
}

// SelfSigned is a certificate for 127.0.0.1, and the roots that vouch for it.
func SelfSigned(t *testing.T, usages ...x509.ExtKeyUsage) (cert, key string, roots *x509.CertPool) {
	t.Helper()
	priv, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true, ExtKeyUsage: usages,
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, &priv.PublicKey, priv)
	if err != nil {
		t.Fatal(err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(priv)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}

	roots = x509.NewCertPool()
	roots.AddCert(parsed)

	return File(t, "cert.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))),
		File(t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}))), roots
}

// Words splits a command line as a shell does, with single quotes.
func Words(line string) []string {
	var out []string
	for i, part := range strings.Split(strings.TrimSpace(line), "'") {
		if i%2 == 1 {
			out = append(out, part)
			continue
		}
		out = append(out, strings.Fields(part)...)
	}
	return out
}

// ChatFlags serves a scripted model, and returns the flags that make it the node's.
func ChatFlags(t *testing.T, script func(modeltest.Request) modeltest.Answer) string {
	server := httptest.NewServer(modeltest.New(llm.ChatCompletions, script))
	t.Cleanup(server.Close)
	return " --chat-model m --chat-url " + server.URL + "/v1/chat/completions "
}

// WriterFunc is a stdout that a test looks into.
type WriterFunc func([]byte) (int, error)

func (w WriterFunc) Write(b []byte) (int, error) { return w(b) }

// Program runs a command line and returns its exit code, as cli.Run does.
type Program func(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int

// Expect runs a command, and looks for texts in its output, whatever the blanks.
func Expect(t *testing.T, run Program, args, stdin string, code int, want ...string) {
	t.Helper()
	var out bytes.Buffer
	got := run(t.Context(), strings.Fields(args), strings.NewReader(stdin), &out, &out)
	for _, text := range want {
		if got != code || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), text) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", args, got, code, text, &out)
		}
	}
}
