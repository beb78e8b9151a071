package setup_test

import (
	"crypto/tls"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/seat-tenure/tenure/cmd/node/setup"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

var now = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

// spellings maps what people type to what it means, "" if it is refused.
var spellings = map[string]string{
	"a=10.0.0.1": "a=10.0.0.1:8420", " a = Node-1.Example.:9000 ": "a=node-1.example:9000", "a=3f2a": "a=3f2a:8420",
	"a=fd00::1": "a=[fd00::1]:8420", "a=[fd00::1]": "a=[fd00::1]:8420", "a=[::1]:65533": "a=[::1]:65533",
	"a": "", "a=": "", "=h": "", "../a=h": "", "a=h:": "", "a=h:0": "", "a=h:65534": "", "a=0.0.0.0": "", "a=::": "",
	"a=10.0.0.256": "", "a=10.0.1": "", "a=https://h": "", "a=u@h": "", "a=h h": "", "a=*.h": "", "a=-h": "", "a=h..i": "",
}

func TestParseServer(t *testing.T) {
	for text, want := range spellings {
		got, err := setup.ParseServer(text)
		if want == "" && exitcode.CodeOf(err) != exitcode.Usage || want != "" && got.String() != want {
			t.Errorf("%q: got %v, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzParseServer(f *testing.F) {
	for text := range spellings {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := setup.ParseServer(text); err == nil {
			if again, err := setup.ParseServer(s.String()); again != s {
				t.Errorf("%v reads back as %v, %v", s, again, err)
			}
		}
	})
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func servers(t *testing.T, list string) (all []setup.Server) {
	t.Helper()
	for text := range strings.FieldsSeq(list) {
		s, err := setup.ParseServer(text)
		check(t, err)
		all = append(all, s)
	}
	return all
}

func TestRefusalsWriteNothing(t *testing.T) {
	for _, list := range []string{"a=h", "a=h b=i c=j d=k", "a=h b=i a=j", "a=h b=i c=H", "a=h b=i c=h:8422", "a=localhost b=i c=127.0.0.1"} {
		dir := filepath.Join(t.TempDir(), "fleet")
		_, err := setup.Init(dir, servers(t, list), nil, now)
		if _, missing := os.Stat(dir); exitcode.CodeOf(err) != exitcode.Usage || missing == nil {
			t.Errorf("%s: got %v, and of the directory %v", list, err, missing)
		}
	}
}

// TestInitAndReplace has ids that YAML could take for other types, and a route that is a prefix of another.
func TestInitAndReplace(t *testing.T) {
	dir, all := t.TempDir(), servers(t, "007=h:842 null=h:8440 node-0=fd00::1 true=192.0.2.1 1e3=localhost")
	_, err := setup.Init(dir, all, nil, now)
	check(t, err)
	if _, err := setup.Init(dir, nil, nil, now); exitcode.CodeOf(err) != exitcode.Usage {
		t.Errorf("an occupied directory: got %v", err)
	}
	for added, old := range map[string]string{"f=new": "nobody", "007=new": "007", "true=new": "007", "f=h:8441": "007"} {
		if _, err := setup.AddServer(dir, old, servers(t, added)[0], now); exitcode.CodeOf(err) != exitcode.Usage {
			t.Errorf("%s for %s: got %v", added, old, err)
		}
	}
	for _, added := range servers(t, "f=new g=newer") {
		check(t, os.RemoveAll(filepath.Join(dir, all[0].ID)))
		_, err = setup.AddServer(dir, all[0].ID, added, now)
		check(t, err)
		all[0] = added
	}
	var routes []string
	for _, s := range all {
		t.Chdir(filepath.Join(dir, s.ID))
		c, _, err := nodeconfig.Load("node.yaml", nil, nil)
		check(t, err)
		if routes == nil {
			routes = c.Stream.Cluster.Routes
		}
		if c.Node.ID != s.ID || c.Stream.Replicas != 5 || !slices.Equal(c.Stream.Cluster.Routes, routes) {
			t.Errorf("%s: got %+v, want the routes %v", s, c, routes)
		}
		if !c.Company.KeepApplied {
			t.Errorf("%s: a restart would undo applied changes", s)
		}
		if !c.Stream.RequireSecret {
			t.Errorf("%s: anybody may send mail", s)
		}
		pair, err := tls.LoadX509KeyPair(c.API.TLS.Cert, c.API.TLS.Key)
		check(t, err)
		check(t, pair.Leaf.VerifyHostname(s.Host))
		wantValidity(t, pair.Leaf, now)
	}
	check(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() && info.Mode() != 0o600 {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
		return err
	}))
}

// The node file's examples of stores are valid once their comment signs are removed. A replacement gets them, and
// the key.
func TestStoresExampleLoads(t *testing.T) {
	dir := t.TempDir()
	result, err := setup.Init(dir, servers(t, "a=h b=i c=j"), nil, now)
	check(t, err)
	file := result.Nodes[0].Config
	text, err := os.ReadFile(file)
	check(t, err)
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	check(t, err)

	edited := regexp.MustCompile(`(?m)^# (\w+: \{)`).ReplaceAllString(string(text), "$1")
	edited = strings.Replace(edited, "age1...", identity.Recipient().String(), 1)
	check(t, os.WriteFile(file, []byte(edited), 0o600))
	check(t, os.WriteFile(filepath.Join(dir, "a", "archive.key"), []byte("key"), 0o600))
	result, err = setup.AddServer(dir, "a", servers(t, "d=k")[0], now)
	check(t, err)

	if key, err := os.ReadFile(filepath.Join(dir, "d", "archive.key")); string(key) != "key" {
		t.Errorf("the replacement's key is %q: %v", key, err)
	}
	c, _, err := nodeconfig.Load(result.Nodes[0].Config, nil, nil)
	check(t, err)
	if c.Archive.Store == "" || c.Backup.Store == "" || c.S3.URL == "" {
		t.Errorf("got %+v, %+v and %+v, want all three set", c.Archive, c.Backup, c.S3)
	}
}

// A node without a replica reaches every server with the cluster's secret, also after one of them was replaced.
func TestAddWritesANodeWithoutAReplica(t *testing.T) {
	dir := t.TempDir()
	made, err := setup.Init(dir, servers(t, "a=h b=i c=j"), nil, now)
	check(t, err)
	text, err := os.ReadFile(made.Nodes[0].Config)
	check(t, err)
	check(t, os.WriteFile(made.Nodes[0].Config, append(text, "secrets: {dir: vault}\n"...), 0o600))

	added, err := setup.Add(dir, servers(t, "d=k")[0], now)
	if err != nil || added.SecretsDir != "vault" {
		t.Fatalf("got %+v and %v, want the folder of secrets named", added, err)
	}
	for _, taken := range servers(t, "a=new d=new e=h:8421 f=k") {
		if _, err := setup.Add(dir, taken, now); exitcode.CodeOf(err) != exitcode.Usage {
			t.Errorf("%s: got %v, want a refusal", taken, err)
		}
	}

	_, err = setup.AddServer(dir, "c", servers(t, "e=l")[0], now)
	check(t, err)
	server, _, err := nodeconfig.Load(made.Nodes[0].Config, nil, nil)
	check(t, err)
	client, _, err := nodeconfig.Load(added.Nodes[0].Config, nil, nil)
	check(t, err)

	_, secret := server.Stream.Cluster.Secret()
	login := "tls://node:" + secret
	want := []string{login + "@h:8421", login + "@i:8421", login + "@l:8421"}
	if !slices.Equal(client.Stream.URLs, want) {
		t.Errorf("got %v, want %v", client.Stream.URLs, want)
	}
}
