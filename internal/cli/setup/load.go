package setup

import (
	"cmp"
	"crypto/x509"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process/config"
)

// folder is a node's directory, as it is on the disk.
type folder struct {
	Server // a node without a replica may have no known Host
	config config.Config
	err    error // why its node file does not load
}

// directory is a fleet's directory, and the change that is being prepared for it. Nothing is written before commit.
type directory struct {
	dir     string
	servers []Server
	folders map[string]folder // by id, those of replaced servers too

	writes []write
	result Result
}

func load(dir string) (*directory, error) {
	list, err := os.ReadFile(filepath.Join(dir, serversFile))
	entries, dirErr := os.ReadDir(dir)
	if err := cmp.Or(err, dirErr); err != nil {
		return nil, exit.Usagef("%w; this needs the directory that `tenure init --server` wrote. A single node has no certificates and no cluster", err)
	}

	d := &directory{dir: dir, folders: map[string]folder{}}
	d.result = Result{Nodes: []Node{}, TokenFile: d.path(adminFile), CAFile: new(d.path(caFile))}
	for line := range strings.FieldsSeq(strings.TrimPrefix(string(list), "\ufeff")) {
		s, err := ParseServer(line)
		if err != nil {
			return nil, exit.Usagef("%s: %w", d.path(serversFile), err)
		}
		d.servers = append(d.servers, s)
	}

	for _, entry := range entries {
		id := entry.Name()
		_, err := os.Lstat(d.path(id, nodeFile))
		if events.ValidHandle(id) == nil && (err == nil || errors.Is(err, fs.ErrPermission)) {
			d.folders[id] = d.readFolder(id)
		}
	}

	return d, nil
}

func (d *directory) path(names ...string) string {
	return filepath.Join(d.dir, filepath.Join(names...))
}

// index returns the place of a server in the list of servers, or -1.
func (d *directory) index(id string) int {
	return slices.IndexFunc(d.servers, func(s Server) bool { return s.ID == id })
}

// loadNodeFile leaves a leading ~ in paths, since it stands for a home on another machine.
func loadNodeFile(path string) (config.Config, error) {
	c, _, err := config.Load(path, []string{"HOME=~"}, nil)
	if err != nil {
		return config.Config{}, err
	}
	c.File = ""

	return c, nil
}

func (d *directory) readFolder(id string) folder {
	file := d.path(id, nodeFile)
	c, err := loadNodeFile(file)
	if err != nil { // its text may quote a line with the secret
		return folder{Server: Server{ID: id}, err: exit.Usagef("%s does not load; `tenure config check --config %[1]s` says why", file)}
	}
	if i := d.index(id); i >= 0 {
		return folder{Server: d.servers[i], config: c}
	}

	text, _ := os.ReadFile(d.path(id, certFile)) // without it, the host may stay unknown
	host, port, _ := config.SplitListen(c.API.Listen)

	return folder{Server: Server{ID: id, Host: hostOf(host, firstCertificate(text)), Port: port}, config: c}
}

// hostOf returns the host of a node that is not in the list of servers, or "". A node may listen on every interface,
// so its certificate has the last word.
func hostOf(listen string, cert *x509.Certificate) string {
	bound, _ := ParseServer("node=" + listen)
	if cert == nil || cert.VerifyHostname(bound.Host) == nil {
		return bound.Host
	}

	names := slices.Concat(cert.Subject.Locality, cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		names = append(names, ip.String())
	}
	i := slices.IndexFunc(names, func(name string) bool { return cert.VerifyHostname(name) == nil })
	if i < 0 {
		return bound.Host
	}

	return names[i]
}

// members returns the folders of the listed servers and of the nodes without a replica. Those whose node file does
// not load are in the error instead.
func (d *directory) members(except string) (members []folder, err error) {
	for _, id := range slices.Sorted(maps.Keys(d.folders)) {
		if id == except {
			continue
		}
		n := d.folders[id]
		err = errors.Join(err, n.err)
		isMember := d.index(id) >= 0 || n.config.Stream.Type == config.StreamExternal
		if isMember && n.err == nil {
			members = append(members, n)
		}
	}
	for _, s := range d.servers {
		if _, there := d.folders[s.ID]; !there && s.ID != except {
			d.warnf("%s is missing, so the files of the server %s were not changed", d.path(s.ID, nodeFile), s.ID)
		}
	}

	return members, err
}

// storeKeys reads the archive's key and the buckets' credentials, if they are in a node's directory. The operator may
// keep them on the node's machine alone, so a missing one is no error.
func storeKeys(dir string, c config.Config) files {
	found := files{}
	for _, name := range []string{c.Archive.KeyFile, c.S3.CredentialsFile} {
		if !filepath.IsLocal(name) {
			continue
		}
		if content, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
			found[name] = content
		}
	}
	return found
}
