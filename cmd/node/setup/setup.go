// Package setup writes the files of a new fleet: node files, tokens, and certificates from an authority of its own.
// It also changes those files later, and keeps the operator's edits. It checks everything before it writes. Init
// removes what it wrote if it fails, and a later change that was interrupted is finished by repeating it.
package setup

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const (
	caFile      = "ca.pem"
	caKeyFile   = "ca.key"
	adminFile   = "admin.token"
	serversFile = "servers.txt" // ID=HOST:PORT a line: routes do not say which server they lead to

	nodeFile    = "node.yaml"
	companyFile = "company.yaml"
	tokensFile  = "tokens"
	certFile    = "node.pem"
	keyFile     = "node.key"
	secretsDir  = "secrets"
)

// Result says where the files are.
type Result struct {
	Nodes     []Node  `json:"nodes"`
	TokenFile string  `json:"tokenFile"`
	CAFile    *string `json:"caFile"` // nil without TLS
	// SecretsDir is the nodes' secrets.dir. It is not created, because an empty folder would hide that the
	// secrets are missing.
	SecretsDir string   `json:"secretsDir,omitempty"`
	Secrets    []string `json:"-"` // the names that Init was given

	// The rest is set only by changes to a fleet that exists.
	Changed  []string `json:"changed,omitempty"`  // the files and new folders that were written
	Removed  string   `json:"removed,omitempty"`  // the new name of a removed node's folder
	Servers  int      `json:"servers,omitempty"`  // how many there are, after a node was added or a server has changed
	Step     int      `json:"step,omitempty"`     // of a rotation, from 1 to 3
	Warnings []string `json:"warnings,omitempty"` // what is left for the operator to change
}

// Node is a node whose directory was written.
type Node struct {
	ID     string `json:"id"`
	Config string `json:"config"`
	API    string `json:"api"`
}

// fleet is what all nodes have in common.
type fleet struct {
	servers         []Server // none for a single node
	base            nodeconfig.Config
	secret          *url.Userinfo
	authority       keyPair
	company, tokens []byte
	secrets         []string // their names
	storeKeys       files    // those that an added node takes over with its settings
}

// files holds contents by relative path.
type files map[string][]byte

// Init writes a fleet into dir, which must be empty or missing. Without servers it is one node on loopback.
// If the company names secrets, the nodes get a secrets.dir.
func Init(dir string, servers []Server, company []byte, now time.Time, secrets ...string) (Result, error) {
	if n := len(servers); n != 0 && n != 3 && n != 5 {
		return Result{}, exitcode.Usagef("got %s; name 3 or 5, or none for a single node", display.Count(n, "server"))
	}
	if err := errors.Join(checkDistinct(servers), checkEmpty(dir)); err != nil {
		return Result{}, err
	}
	token := rand.Text()
	f := fleet{servers: servers, base: nodeconfig.Default(), company: company, secrets: secrets, tokens: []byte("admin:" + token + " admin\n")}
	f.base.API.Tokens = tokensFile
	if len(secrets) > 0 {
		f.base.Secrets.Dir = secretsDir
	}

	out := files{adminFile: []byte(token + "\n")}
	if len(servers) == 0 {
		return f.write(dir, out, now, Server{ID: f.base.Node.ID, Host: "127.0.0.1", Port: defaultPort})
	}
	var err error
	if f.authority, err = newAuthority(now); err != nil {
		return Result{}, err
	}
	f.secret = url.UserPassword("node", rand.Text())
	f.base.Stream.Cluster.Name, f.base.Stream.Replicas = "tenure", len(servers)
	f.base.Coordination.Type = nodeconfig.CoordinationEmbeddedKV
	out[caFile], out[caKeyFile], out[serversFile] = f.authority.cert, f.authority.key, f.list()
	return f.write(dir, out, now, servers...)
}

func checkEmpty(dir string) error {
	switch entries, err := os.ReadDir(dir); {
	case dir == "":
		return exitcode.Usagef("the directory's name is empty")
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return exitcode.Usagef("%s: %w; name a new or empty directory", dir, display.PathError(err))
	case len(entries) > 0:
		return exitcode.Usagef("%s is not empty, and nothing in it is overwritten; choose another name", dir)
	}
	return nil
}

func (f fleet) list() (text []byte) {
	for _, s := range f.servers {
		text = fmt.Appendln(text, s)
	}
	return text
}

func (f fleet) route(s Server) string {
	return (&url.URL{Scheme: "nats-route", User: f.secret, Host: s.addr(routePort)}).String()
}

func (f fleet) config(s Server) nodeconfig.Config {
	c := f.base
	c.Node.ID, c.API.Listen = s.ID, s.listen(apiPort)
	if len(f.servers) == 0 {
		return c
	}
	c.API.TLS = nodeconfig.TLSSection{Cert: certFile, Key: keyFile}
	if !slices.Contains(f.servers, s) {
		c.Stream = f.clientStream()
		return c
	}

	c.Stream.TLS = nodeconfig.StreamTLSSection{Cert: certFile, Key: keyFile, CA: caFile}
	c.Stream.Listen, c.Stream.Cluster.Listen, c.Stream.Cluster.Routes = s.listen(clientPort), s.listen(routePort), nil
	// What the operator has opened on one server's loopback does not open a new server to the network.
	c.Stream.RequireSecret = c.Stream.RequireSecret || !s.ip().IsLoopback()
	for _, peer := range f.servers {
		c.Stream.Cluster.Routes = append(c.Stream.Cluster.Routes, f.route(peer))
	}

	return c
}

// render returns a node file with the main keys and all that differ from their defaults.
func render(c nodeconfig.Config) []byte {
	yaml := func(c nodeconfig.Config, paths ...string) []byte {
		var b bytes.Buffer
		_ = nodeconfig.Write(&b, c, paths, map[string]string{ // a buffer does not fail
			"company.keep_applied":  "a restart ignores a company file that lacks changes which somebody has applied",
			"stream.require_secret": "with false, any client of stream.listen can send mail to seats",

			"node.id":  "never change it",
			"data_dir": "paths are relative to the working directory: run the node in this one",
		})
		return b.Bytes()
	}

	var text []byte
	if c.Secrets.Dir == secretsDir {
		text = []byte(secretsDefault)
		c.Secrets.Dir = ""
	}

	changed := slices.DeleteFunc(nodeconfig.Paths(), func(path string) bool { return bytes.Equal(yaml(c, path), yaml(nodeconfig.Default(), path)) })
	// The two guards are spelled out, because they are off by default in 0.6.0, to which a fleet may go back.
	changed = append(changed, "node.id", "data_dir", "api.listen", "company.keep_applied")
	if c.Stream.Listen != "" {
		changed = append(changed, "stream.require_secret")
	}
	text = append(text, yaml(c, changed...)...)
	if c.Archive.Store == "" && c.Backup.Store == "" {
		text = append(text, storesExample...)
	}

	return text
}

// secretsDefault sets secrets.dir through a merge key, because scripts append a section "secrets" to the file. With a
// plain key, the file would then have that section twice.
const secretsDefault = `# The folder with one file for each secret. A section "secrets" of your own replaces this default.
<<: {secrets: {dir: ` + secretsDir + `}}
`

// storesExample shows keys that a real fleet should set, but for which only its operator has values.
const storesExample = `
# Keep signed evidence for auditors. Make the key with "tenure archive keygen --file archive.key",
# and add "archive: {}" to the company file. A store may also be a folder that the nodes share.
# archive: {store: s3://evidence/tenure, key_file: archive.key, tick: 1m}

# Take encrypted backups on a schedule. A recipient is a public key from age-keygen.
# backup: {store: s3://backups/tenure, recipients: [age1...], tick: 1h, keep: 48}

# Stores in buckets need this too.
# s3: {url: "https://s3.example.org", region: eu-1, credentials_file: s3.keys}
`

// write adds the nodes' directories to out, and writes it.
func (f fleet) write(dir string, out files, now time.Time, nodes ...Server) (Result, error) {
	result := Result{TokenFile: filepath.Join(dir, adminFile), SecretsDir: f.base.Secrets.Dir, Secrets: f.secrets}
	for _, s := range nodes {
		own, err := f.folder(s, now)
		if err != nil {
			return Result{}, err
		}
		for name, content := range own {
			out[filepath.Join(s.ID, name)] = content
		}

		scheme := "http://"
		if len(f.servers) > 0 {
			scheme = "https://"
			result.CAFile = new(filepath.Join(dir, caFile))
		}
		result.Nodes = append(result.Nodes, s.node(dir, scheme))
	}
	return result, out.create(dir)
}

// folder returns the files of a new node.
func (f fleet) folder(s Server, now time.Time) (files, error) {
	own := files{nodeFile: render(f.config(s)), companyFile: f.company, tokensFile: f.tokens}
	if len(f.servers) > 0 {
		pair, err := issue(f.authority, s, now)
		if err != nil {
			return nil, err
		}
		own[caFile], own[certFile], own[keyFile] = f.authority.cert, pair.cert, pair.key
	}
	maps.Copy(own, f.storeKeys)

	return own, nil
}

// create writes all files or none, and overwrites none.
func (all files) create(dir string) (err error) {
	var created []string
	defer func() {
		if err == nil {
			return
		}
		for _, name := range created {
			for ; name != "."; name = filepath.Dir(name) {
				_ = os.Remove(filepath.Join(dir, name)) // a directory goes with its last file
			}
		}
	}()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		created = append(created, name)
		_, err = file.Write(all[name])
		if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
			return err
		}
	}
	return nil
}
