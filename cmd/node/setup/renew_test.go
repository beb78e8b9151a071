package setup_test

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/setup"
)

func (f testFleet) renew(node string, at time.Time) setup.Result {
	f.t.Helper()
	return f.must(setup.Renew(f.dir, node, at))
}

// verify checks a certificate with its key, as another node would.
func verify(cert, key, authorities, host string, at time.Time) error {
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		return err
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(authorities))
	_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: host, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})

	return err
}

func TestOldAndNewFilesTrustEachOther(t *testing.T) {
	f := newFleet(t)
	old := f.files()
	at := now.AddDate(2, 0, 0)
	f.renew("", at)
	renewed := f.files()

	for id, host := range map[string]string{"a": "10.0.0.1", "b": "b.example", "e": "10.0.0.5"} {
		cert, key, ca := id+"/node.pem", old[id+"/node.key"], id+"/ca.pem"
		check(t, verify(old[cert], key, renewed[ca], host, now))
		check(t, verify(renewed[cert], key, old[ca], host, at))
		check(t, verify(renewed[cert], key, renewed[ca], host, at.AddDate(0, 0, 824)))
		check(t, verify(renewed[cert], key, renewed["ca.pem"], host, at.AddDate(0, 0, 824)))
	}
}

// wantValidity checks a node's certificate that was signed at some time. Apple's systems refuse more than 825 days,
// and count the last second.
func wantValidity(t *testing.T, cert *x509.Certificate, at time.Time) {
	t.Helper()
	days := (cert.NotAfter.Sub(cert.NotBefore) + time.Second).Hours() / 24
	if days != 825 || !cert.NotBefore.Equal(at.Add(-time.Hour)) {
		t.Errorf("%s is valid from %v for %v days, want 825 from an hour before %v", cert.Subject, cert.NotBefore, days, at)
	}
}

func TestARenewalBeginsAnew(t *testing.T) {
	f := newFleet(t)
	at := now.AddDate(2, 0, 0)
	f.renew("", at)

	pair, err := tls.X509KeyPair([]byte(f.files()["a/node.pem"]), []byte(f.files()["a/node.key"]))
	check(t, err)
	wantValidity(t, pair.Leaf, at)
}

func TestRenewAfterExpiry(t *testing.T) {
	f := newFleet(t)
	at := now.AddDate(6, 0, 0)
	f.refuses("--renew", func() (setup.Result, error) { return setup.Add(f.dir, f.server("g=g"), at) })

	f.renew("", at)
	f.must(setup.Add(f.dir, f.server("g=g"), at))
	all := f.files()
	check(t, verify(all["g/node.pem"], all["g/node.key"], all["a/ca.pem"], "g", at))
}

func TestRenewKeepsWhatIsTheOperators(t *testing.T) {
	f := newFleet(t)
	other := newFleet(t).files()
	theirs := "# ours\n" + other["ca.pem"]
	f.write("ca.pem", theirs+f.files()["ca.pem"])
	f.write("a/ca.pem", f.files()["a/ca.pem"]+theirs)
	f.write("b/node.pem", other["b/node.pem"])
	f.write("b/ca.pem", theirs)

	check(t, os.Chmod(filepath.Join(f.dir, "a/node.pem"), 0o644))
	key := f.files()["c/node.key"] // it may be on the node's machine alone
	check(t, os.Remove(filepath.Join(f.dir, "c/node.key")))
	check(t, os.Remove(filepath.Join(f.dir, "e/ca.pem")))
	check(t, os.Symlink("../ca.pem", filepath.Join(f.dir, "e/ca.pem")))

	at := now.AddDate(6, 0, 0)
	result := f.renew("", at)
	all := f.files()
	if !strings.HasPrefix(all["ca.pem"], theirs) || !strings.HasSuffix(all["a/ca.pem"], theirs) || all["b/ca.pem"] != theirs {
		t.Error("the operator's own authority is gone")
	}
	if all["b/node.pem"] != other["b/node.pem"] || !strings.Contains(strings.Join(result.Warnings, "\n"), "b/node.pem is from another authority") {
		t.Errorf("the certificate of another authority was changed, or not named in %q", result.Warnings)
	}

	if info, err := os.Stat(filepath.Join(f.dir, "a/node.pem")); err != nil || info.Mode() != 0o644 {
		t.Errorf("got %v, %v; want the mode kept", info, err)
	}
	_, err := os.Readlink(filepath.Join(f.dir, "e/ca.pem"))
	check(t, err)
	check(t, verify(all["c/node.pem"], key, all["e/ca.pem"], "10.0.0.3", at))
}

func TestMove(t *testing.T) {
	f := newFleet(t)
	f.replace("c/node.yaml", `"10.0.0.3:8420"`, `"127.0.0.1:8420"`)
	f.write("c/node.yaml", f.files()["c/node.yaml"]+"hooks: {listen: '10.0.0.3:9000'}\nweb: {proxies: [10.0.0.9]}\n")
	f.replace("b/node.yaml", "@10.0.0.3:8422", "@proxy:7000")

	f.renew("c=10.0.0.3:9420", now)
	result := f.renew("c=10.0.0.33", now)
	c := f.config("c")
	got := []string{c.API.Listen, c.Stream.Listen, c.Stream.Cluster.Listen, c.Hooks.Listen}
	if want := []string{"127.0.0.1:9420", "10.0.0.33:9421", "10.0.0.33:9422", "10.0.0.33:9000"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}

	all := f.files()
	for name, want := range map[string]string{"servers.txt": "c=10.0.0.33:9420", "a/node.yaml": "@10.0.0.33:9422", "b/node.yaml": "@proxy:7000", "e/node.yaml": "@10.0.0.33:9421"} {
		if !strings.Contains(all[name], want) {
			t.Errorf("%s lacks %s", name, want)
		}
	}
	if len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], "b/node.yaml") {
		t.Errorf("got %q, want a warning about the proxy", result.Warnings)
	}
	check(t, verify(all["c/node.pem"], all["c/node.key"], all["a/ca.pem"], "10.0.0.33", now))
}

func TestAServerThatLeavesLoopbackRequiresTheSecret(t *testing.T) {
	f := testFleet{t, t.TempDir()}
	f.must(setup.Init(f.dir, servers(t, "a=localhost b=127.0.0.2 c=127.0.0.3"), nil, now))
	f.replace("a/node.yaml", "require_secret: true", "require_secret: false")
	f.write("a/node.yaml", f.files()["a/node.yaml"]+"hooks: {listen: '127.0.0.1:9000'}\n")

	f.renew("a=a.example", now)
	if c := f.config("a"); !c.Stream.RequireSecret || c.Stream.Listen != "0.0.0.0:8421" || c.Hooks.Listen != "127.0.0.1:9000" {
		t.Errorf("got %+v and %+v", c.Stream, c.Hooks)
	}
}

// Its old addresses are free for other nodes.
func TestAMovedNodeWithoutAReplicaHasOneAddress(t *testing.T) {
	f := newFleet(t)
	f.renew("e=e.example:9000", now)
	f.renew("e=192.0.2.5", now)
	if got := f.renew("e", now).Nodes[0].API; got != "https://192.0.2.5:9000" || f.config("e").API.Listen != "0.0.0.0:9000" {
		t.Errorf("got %s and %+v", got, f.config("e").API)
	}

	f.refuses("already has the address", func() (setup.Result, error) { return setup.Add(f.dir, f.server("g=192.0.2.5:9000"), now) })
	f.must(setup.Add(f.dir, f.server("g=e.example:9000"), now))
}

// A node.pem may have the authority appended, which must not keep its old date.
func TestRenewReachesAnAuthorityInTheNodesChain(t *testing.T) {
	f := newFleet(t)
	f.write("a/node.pem", f.files()["a/node.pem"]+f.files()["ca.pem"])

	f.renew("a", now.AddDate(1, 0, 0))
	if all := f.files(); !strings.HasSuffix(all["a/node.pem"], all["ca.pem"]) || all["a/node.pem"] == all["ca.pem"] {
		t.Errorf("got %s", all["a/node.pem"])
	}
}
