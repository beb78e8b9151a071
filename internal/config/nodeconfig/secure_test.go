package nodeconfig_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

func TestDefaultsAreClosed(t *testing.T) {
	c := nodeconfig.Default()
	if !c.Company.KeepApplied || !c.Stream.RequireSecret || c.Plaintext {
		t.Errorf("keep_applied is %t, require_secret %t, plaintext %t", c.Company.KeepApplied, c.Stream.RequireSecret, c.Plaintext)
	}
}

// refusedKeys returns the keys that Load refuses with these flags, each of which is NAME=VALUE.
func refusedKeys(t *testing.T, line string) (keys []string) {
	t.Helper()
	flags := map[string]string{}
	for flag := range strings.FieldsSeq(line) {
		name, value, _ := strings.Cut(flag, "=")
		flags[name] = value
	}

	_, _, err := nodeconfig.Load("", nil, flags)
	problems, ok := errors.AsType[strictyaml.Problems](err)
	if err != nil && !ok {
		t.Fatal(err)
	}
	for _, p := range problems {
		keys = append(keys, p.Path)
	}

	return keys
}

const clusterFlags = "node-id=a coordination-type=embedded-kv stream-replicas=3 stream-cluster-name=c "

func TestListenersBeyondLoopbackNeedTLS(t *testing.T) {
	const routes = "stream-cluster-routes=nats://n:s@a:1,nats://n:s@b:1,nats://n:s@c:1 "
	pairs := map[string]string{
		"api": "api-tls-cert=c api-tls-key=k", "hooks": "hooks-tls-cert=c hooks-tls-key=k", "stream": "stream-tls-cert=c stream-tls-key=k stream-tls-ca=a",
	}
	for key, flags := range map[string]string{"api.listen": "api-tokens=t ", "hooks.listen": "", "stream.listen": "", "stream.cluster.listen": clusterFlags + routes} {
		expect := func(host, more string, accepted bool) {
			t.Helper()
			var want []string
			if !accepted {
				want = []string{key}
			}
			if got := refusedKeys(t, flags+nodeconfig.FlagName(key)+"="+host+":9000 "+more); !slices.Equal(got, want) {
				t.Errorf("%s on %q with %q: refused %v, want %v", key, host, more, got, want)
			}
		}

		for _, host := range []string{"127.0.0.1", "127.8.0.1", "[::1]", "[::ffff:127.0.0.1]", "localhost"} {
			expect(host, "", true)
		}
		own, _, _ := strings.Cut(key, ".")
		for _, host := range []string{"", "0.0.0.0", "[::]", "10.0.0.1", "[fe80::1%eth0]", "node.example", "localhost.example"} {
			expect(host, "", false)
			expect(host, "plaintext=true", true)
			expect(host, "web-proxies=10.0.0.9", own != "stream")
			for section, pair := range pairs {
				expect(host, pair, section == own)
			}
		}
	}

	if got := refusedKeys(t, "api-listen=0.0.0.0:9000 node-roles=seats"); got != nil {
		t.Errorf("a node that serves no API: refused %v", got)
	}
	if got := refusedKeys(t, "api-listen=0.0.0.0:9000 plaintext=true"); !slices.Equal(got, []string{"api.tokens"}) {
		t.Errorf("plaintext without tokens: refused %v", got)
	}
}

func TestRoutesNeedASecretOnLoopback(t *testing.T) {
	got := refusedKeys(t, clusterFlags+"plaintext=true stream-cluster-listen=127.0.0.1:1 stream-cluster-routes=127.0.0.1:1,127.0.0.1:2,127.0.0.1:3")
	if !slices.Equal(got, []string{"stream.cluster.routes"}) {
		t.Errorf("refused %v", got)
	}
}
