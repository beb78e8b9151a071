package server

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	natsserver "github.com/nats-io/nats-server/v2/server"
)

// serverFile is a file beside a cluster's copy of the log. It has the name of the server whose copy it is.
const serverFile = "SERVER"

// ErrOtherLog is what Start returns if the server would lose the log in its store directory.
var ErrOtherLog = errors.New("the broker's directory has a log that this node would lose")

// claimStore returns ErrOtherLog if the server would delete the log in its store directory. A cluster does not take
// over the log of a single server: if another server first leads a stream, the stream is empty, and this server
// empties its own copy to match. And a server deletes what the cluster has assigned to a server of another name.
// member reports whether the store has been part of a cluster.
func (c Config) claimStore() (member bool, err error) {
	kept := os.DirFS(filepath.Join(c.StoreDir, natsserver.JetStreamStoreDir))
	streams, err := fs.Glob(kept, "*/streams/*")
	if err != nil {
		return false, err
	}
	clustered, err := fs.Glob(kept, "*/_js_/_meta_")
	if err != nil {
		return false, err
	}
	member = len(clustered) > 0
	path := filepath.Join(c.StoreDir, serverFile)
	raw, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	name := strings.TrimSpace(string(raw)) // "" also of fleets that are older than the file
	switch {
	case c.Cluster == nil && member:
		return false, fmt.Errorf("%w: %s has a cluster's log, but the node file has no stream.cluster; add it again, or choose an empty data_dir", ErrOtherLog, c.StoreDir)
	case c.Cluster == nil:
		return member, nil
	case !member && len(streams) > 0:
		return false, fmt.Errorf("%w: %s has the log of a node that ran alone, and a cluster cannot take it over; choose an empty data_dir", ErrOtherLog, c.StoreDir)
	case member && name != "" && name != c.Name:
		return false, fmt.Errorf("%w: %s is the copy of node %s, and this node is %s; set node.id back to the old one; or, if this machine replaces a lost node, choose an empty data_dir and use that node's node.id", ErrOtherLog, c.StoreDir, name, c.Name)
	case name == c.Name:
		return member, nil
	}
	if err := os.MkdirAll(c.StoreDir, 0o700); err != nil {
		return false, err
	}
	return member, os.WriteFile(path, []byte(c.Name+"\n"), 0o600)
}
