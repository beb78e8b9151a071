package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// folder is a node's directory, as it is on the disk.
type folder struct {
	Server
	config  nodeconfig.Config
	err     error // if its node file is missing or does not load
	retired bool  // a server that is no longer listed, whose files are left alone
}

// directory is a fleet's directory, and the change that is being staged in it.
type directory struct {
	dir     string
	servers []Server
	folders []folder // one for each listed server, and then the others

	staged []string // the paths whose new content waits beside them
	result Result
}

func load(dir string) (*directory, error) {
	list, err := os.ReadFile(filepath.Join(dir, serversFile))
	entries, dirErr := os.ReadDir(dir)
	if err := cmp.Or(err, dirErr); err != nil {
		return nil, exitcode.Usagef("%w; this needs the directory that `tenure init --server` wrote. A single node has no certificates and no cluster", err)
	}

	d := &directory{dir: dir}
	d.result = Result{Nodes: []Node{}, TokenFile: d.path(adminFile), CAFile: new(d.path(caFile))}
	for line := range strings.FieldsSeq(strings.TrimPrefix(string(list), "\ufeff")) {
		s, err := ParseServer(line)
		if err != nil {
			return nil, exitcode.Usagef("%s: %w", d.path(serversFile), err)
		}
		d.servers, d.folders = append(d.servers, s), append(d.folders, d.readFolder(s))
	}
	if len(d.servers) == 0 {
		return nil, exitcode.Usagef("%s is empty; write a line ID=HOST:PORT for each server", d.path(serversFile))
	}

	for _, entry := range entries {
		id := entry.Name()
		_, err := os.Lstat(d.path(id, nodeFile))
		isNode := events.ValidHandle(id) == nil && (err == nil || errors.Is(err, fs.ErrPermission))
		if isNode && d.index(id) < 0 {
			d.folders = append(d.folders, d.readUnlisted(id))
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

func (d *directory) warnf(format string, args ...any) {
	d.result.Warnings = append(d.result.Warnings, fmt.Sprintf(format, args...))
}

// members returns the listed servers and the nodes without a replica.
func (d *directory) members() []folder {
	return slices.DeleteFunc(slices.Clone(d.folders), func(n folder) bool { return n.retired })
}

func (d *directory) find(id string) (folder, error) {
	var ids []string
	for _, n := range d.folders {
		if n.ID == id {
			return n, nil
		}
		ids = append(ids, n.ID)
	}

	return folder{}, exitcode.Usagef("there is no node %q among %s", id, strings.Join(ids, ", "))
}

// read returns files of a node or, without an id, of the fleet.
func (d *directory) read(id string, names ...string) (_ files, err error) {
	found := files{}
	for _, name := range names {
		if found[name], err = os.ReadFile(d.path(id, name)); err != nil {
			return nil, exitcode.Usagef("%w; copy that file back from a machine or a backup", err)
		}
	}

	return found, nil
}

// loadNodeFile leaves a leading ~ in paths, since it stands for a home on another machine.
func loadNodeFile(path string) (nodeconfig.Config, error) {
	c, _, err := nodeconfig.Load(path, []string{"HOME=~"}, nil)
	if err != nil {
		return nodeconfig.Config{}, err
	}
	c.File = ""

	return c, nil
}

func (d *directory) readFolder(s Server) folder {
	file := d.path(s.ID, nodeFile)
	c, err := loadNodeFile(file)
	if err != nil { // its text may quote a line with the secret
		err = exitcode.Usagef("%s is missing or does not load; copy it back from its machine, or see what `tenure config check --config %[1]s` says", file)
	}

	return folder{Server: s, config: c, err: err}
}

// readUnlisted takes a node's address from its files. It may listen on every interface, so its certificate has the
// last word.
func (d *directory) readUnlisted(id string) folder {
	n := d.readFolder(Server{ID: id})
	n.retired = n.err == nil && n.config.Stream.Type != nodeconfig.StreamExternal
	n.Host, n.Port, _ = nodeconfig.SplitListen(n.config.API.Listen) // it is valid if the file loads

	text, _ := os.ReadFile(d.path(id, certFile)) // a renewal says that it is missing
	switch cert := firstCertificate(text); {
	case cert == nil || cert.VerifyHostname(n.Host) == nil:
	case len(cert.DNSNames) > 0:
		n.Host = cert.DNSNames[0]
	case len(cert.IPAddresses) > 0:
		n.Host = cert.IPAddresses[0].String()
	}

	return n
}

// storeKeys reads the archive's key and the buckets' credentials, if they are in a node's directory. The operator may
// keep them on the node's machine alone, so a missing one is no error.
func storeKeys(dir string, c nodeconfig.Config) files {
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
