package cli

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// runConfig runs `tenure config args` in the working directory.
func runConfig(t *testing.T, args ...string) (out string, code int, err error) {
	t.Helper()
	command := configCommand()
	var b bytes.Buffer
	command.SetOut(&b)
	command.SetErr(&b)
	command.SetArgs(args)
	command.SilenceErrors, command.SilenceUsage = true, true
	err = command.ExecuteContext(t.Context())
	return b.String(), exitcode.CodeOf(err), err
}

// TestConfigCommands proves what the two commands print and which code they end
// with: 0 fine, 2 called wrongly, 78 for a bad configuration.
func TestConfigCommands(t *testing.T) {
	t.Chdir(t.TempDir())
	none := fmt.Sprintf("0 of %d values set", len(nodeconfig.Paths()))
	if out, code, err := runConfig(t, "check"); code != exitcode.Fine || !strings.Contains(out, none) {
		t.Errorf("check without a file: got %d %q %v", code, out, err)
	}
	if _, code, err := runConfig(t, "check", "-c", "missing.yaml"); code != exitcode.BadConfig || !strings.Contains(err.Error(), "missing.yaml: cannot be read: no such file") {
		t.Errorf("check of a missing file: got %d %v, want 78", code, err)
	}
	writeFile(t, "node.yaml", `node: {id: node-7}
stream: {replicas: 3, cluster: {name: acme, listen: "127.0.0.1:6222", routes: ["nats://n:s@a:6222", "nats://n:s@b:6222", "nats://n:s@c:6222", "nats://n:s@d:6222", "nats://n:s@e:6222"]}}
coordination: {type: embedded-kv}
`)
	if out, code, err := runConfig(t, "check"); code != exitcode.Fine || !strings.Contains(out, "\nstream.replicas is 3 on 5 servers: ") || !strings.Contains(out, "write 5\n") {
		t.Errorf("check of fewer copies than servers: got %d %q %v", code, out, err)
	}
	writeFile(t, "node.yaml", "node: {id: node-7}\napi: {listen: nowhere}\n")
	if _, code, err := runConfig(t, "check"); code != exitcode.BadConfig || err.Error() != `node.yaml:2:15: api.listen: "nowhere" is not host:port; write one such as 127.0.0.1:8420` {
		t.Errorf("check of node.yaml: got %d %v, want 78", code, err)
	}
	if _, code, _ := runConfig(t, "print", "-o", "xml"); code != exitcode.Usage {
		t.Errorf("print -o xml: got %d, want 2", code)
	}
	if _, code, _ := runConfig(t, "check", "node.yaml"); code != exitcode.Usage {
		t.Errorf("check with an argument: got %d, want 2", code)
	}
	out, code, err := runConfig(t, "print", "--sources", "-o", "json", "--api-listen", "127.0.0.1:9", "--logging-stderr")
	if code != exitcode.Fine {
		t.Fatalf("print: got %d %v", code, err)
	}
	var printed map[string]struct {
		Value  any
		Source string
	}
	if err := json.Unmarshal([]byte(out), &printed); err != nil {
		t.Fatal(err)
	}
	if p := printed["api.listen"]; p.Value != "127.0.0.1:9" || p.Source != "flag --api-listen" {
		t.Errorf("api.listen: got %+v, want the flag's", p)
	}
	if p := printed["node.id"]; p.Value != "node-7" || p.Source != "node.yaml:1:12" {
		t.Errorf("node.id: got %+v, want the file's", p)
	}
	if len(printed) != len(nodeconfig.Paths()) {
		t.Errorf("got %d values, want %d", len(printed), len(nodeconfig.Paths()))
	}
}

func TestConfigCheckWarnsOfMissingSecrets(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "file", "")

	for dir, warns := range map[string]bool{"missing": true, "file": true, t.TempDir(): false} {
		out, code, err := runConfig(t, "check", "--secrets-dir", dir)
		if code != exitcode.Fine || strings.Contains(out, "warning: secrets.dir") != warns {
			t.Errorf("%s: got %d %q %v", dir, code, out, err)
		}
	}
}

// TestConfigCheckReadsFiles: check refuses the tokens, the keys and the certificate that a
// start would refuse.
func TestConfigCheckReadsFiles(t *testing.T) {
	cert, key, _ := selfSigned(t)
	_, otherKey, _ := selfSigned(t)
	serverCert, serverKey, _ := selfSigned(t, x509.ExtKeyUsageServerAuth)
	bothCert, bothKey, _ := selfSigned(t, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
	clustered := func(cert, key, ca string) []string {
		return []string{
			"--node-id", "n1", "--coordination-type", "embedded-kv", "--stream-replicas", "3", "--stream-cluster-name", "acme", "--stream-cluster-listen", "127.0.0.1:6222",
			"--stream-cluster-routes", "nats://n:s@a:6222,nats://n:s@b:6222,nats://n:s@c:6222", "--stream-tls-cert", cert, "--stream-tls-key", key, "--stream-tls-ca", ca,
		}
	}
	good, bad := fileOf(t, "tokens", "ann:0123456789abcdef admin\n"), fileOf(t, "tokens", "\nann:secret key\n")
	endpoint := []string{"--embeddings-url", "https://models.example.com/v1/embeddings", "--embeddings-model", "m", "--embeddings-width", "2"}
	for _, tc := range []struct {
		args []string
		want string // "" for fine
	}{
		{[]string{"--api-tokens", good, "--api-tls-cert", cert, "--api-tls-key", key}, ""},
		{[]string{"--api-tokens", bad}, "api.tokens: " + bad + ":2: "},
		{[]string{"--api-tokens", bad, "--node-roles", "seats"}, ""},
		{[]string{"--api-tokens", "absent"}, "api.tokens: absent: no such file or directory"},
		{[]string{"--api-tls-cert", cert, "--api-tls-key", otherKey}, "api.tls: certificate " + cert + " with key " + otherKey},
		{append([]string{"--embeddings-key-file", fileOf(t, "key", "secret\n")}, endpoint...), ""},
		{append([]string{"--embeddings-key-file", bad}, endpoint...), "embeddings.key_file: " + bad + ": write the key alone into the file"},
		{append([]string{"--embeddings-key-file", "absent"}, endpoint...), "embeddings.key_file: absent: no such file or directory"},
		{[]string{"--stream-tls-cert", cert, "--stream-tls-key", key, "--stream-tls-ca", cert}, ""},
		{[]string{"--stream-tls-cert", cert, "--stream-tls-key", otherKey}, "stream.tls: certificate " + cert + " with key " + otherKey},
		{[]string{"--stream-tls-cert", cert, "--stream-tls-key", key, "--stream-tls-ca", key}, "stream.tls.ca: " + key + " holds no certificate"},
		{[]string{"--stream-tls-cert", serverCert, "--stream-tls-key", serverKey}, ""},
		{clustered(cert, key, cert), ""},
		{clustered(bothCert, bothKey, bothCert), ""},
		{clustered(serverCert, serverKey, serverCert), "stream.tls.cert: the other servers of the cluster would refuse " + serverCert + ": x509: certificate specifies an incompatible key usage"},
		{clustered(cert, key, bothCert), "stream.tls.cert: the other servers of the cluster would refuse " + cert},
	} {
		_, code, err := runConfig(t, append([]string{"check"}, tc.args...)...)
		asWanted := err == nil
		if tc.want != "" {
			asWanted = err != nil && code == exitcode.BadConfig && strings.HasPrefix(err.Error(), tc.want)
		}
		if !asWanted {
			t.Errorf("%v: got %d %v, want %q", tc.args, code, err, tc.want)
		}
	}
}
