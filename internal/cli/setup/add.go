package setup

import (
	"cmp"
	"errors"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process/config"
)

// Add writes the directory of a node without a replica, for the fleet that Init wrote into dir. The node gets the
// settings of the first server whose directory is still there. No other file changes.
func Add(dir string, added Server, now time.Time) (Result, error) {
	d, err := load(dir)
	if err != nil {
		return Result{}, err
	}
	if err := cmp.Or(d.checkNew(added), d.checkAddress(added, apiPort)); err != nil {
		return Result{}, err
	}

	return d.commitWith(added, "", now)
}

// AddServer writes the directory of a fourth or fifth server, and gives all other nodes its address.
func AddServer(dir string, added Server, now time.Time) (Result, error) {
	d, err := load(dir)
	if err != nil {
		return Result{}, err
	}

	if !d.lacksOnlyFolder(added) {
		if err := cmp.Or(d.checkNew(added), d.checkAddress(added, routePort)); err != nil {
			return Result{}, err
		}
		if len(d.servers) >= maxServers {
			return Result{}, exit.Usagef("the fleet has five servers, and cannot have more; leave out --replica for a node that only runs seats")
		}
		if err := d.changeServer(Server{}, added); err != nil {
			return Result{}, err
		}
	}

	return d.commitWith(added, "", now)
}

// Replace writes the directory of a server that takes the place of old in the fleet that Init wrote into dir. It also
// updates that server's address in the other node files there.
func Replace(dir, old string, added Server, now time.Time) (Result, error) {
	d, err := load(dir)
	if err != nil {
		return Result{}, err
	}

	i := d.index(old)
	switch {
	case i < 0 && d.lacksOnlyFolder(added):
		return d.commitWith(added, old, now)
	case i < 0:
		return Result{}, exit.Usagef("--replace: there is no server %q among %v", old, d.servers)
	case added.ID == old:
		return Result{}, exit.Usagef("--add: give the replacement an id other than %s; to move that server with its disk, use --renew --node %s", old, added)
	}

	remaining := slices.Delete(slices.Clone(d.servers), i, i+1)
	if err := cmp.Or(d.checkNew(added), checkDistinct(append(remaining, added))); err != nil {
		return Result{}, err
	}
	if err := d.changeServer(d.servers[i], added); err != nil {
		return Result{}, err
	}

	return d.commitWith(added, old, now)
}

// lacksOnlyFolder recognizes a run that was interrupted before its last rename.
func (d *directory) lacksOnlyFolder(added Server) bool {
	return slices.Contains(d.servers, added) && checkEmpty(d.path(added.ID)) == nil
}

func (d *directory) checkNew(added Server) error {
	n, exists := d.folders[added.ID]
	if d.index(added.ID) >= 0 || (exists && n.config.Stream.Type == config.StreamExternal) {
		return exit.Usagef("the fleet already has a node %s; choose another id, or give that node a new certificate or address with --renew --node %s", added.ID, added)
	}

	return checkEmpty(d.path(added.ID))
}

// checkAddress refuses an address that another node has. The node s uses its ports up to the offset last.
func (d *directory) checkAddress(s Server, last int) error {
	for _, n := range d.folders {
		otherClient := n.ID != s.ID && n.config.Stream.Type == config.StreamExternal
		overlaps := s.sameHost(n.Server) && s.Port <= n.Port && n.Port <= s.Port+last
		if otherClient && overlaps {
			return exit.Usagef("the node %s already has the address %s; choose another host or port", n.ID, n.addr(apiPort))
		}
	}
	others := slices.DeleteFunc(slices.Clone(d.servers), func(other Server) bool { return other.ID == s.ID })

	return checkDistinct(append(others, s))
}

// commitWith commits, with the folder of a new node as the last write. The node gets the settings of the preferred
// server or, if its directory is gone, of the first that has one.
func (d *directory) commitWith(added Server, preferred string, now time.Time) (Result, error) {
	i := slices.IndexFunc(d.servers, func(s Server) bool { return d.folders[s.ID].ID != "" })
	first := d.folders[preferred]
	if i >= 0 {
		first = d.folders[d.servers[i].ID]
	}
	source := first
	if d.folders[preferred].config.Clustered() {
		source = d.folders[preferred]
	}
	if first.ID == "" || first.err != nil {
		return Result{}, cmp.Or(first.err, exit.Usagef("no server's %s is left in %s; copy one back from its machine", nodeFile, d.dir))
	}

	// The folder of a replaced server may have missed a step of a rotation.
	cluster := first.config.Stream.Cluster
	f := fleet{servers: d.servers, base: source.config, secret: url.UserPassword(cluster.Secret())}
	f.base.Stream.Cluster.NextSecret, f.base.Stream.Cluster.OldSecret = cluster.NextSecret, cluster.OldSecret
	f.base.Stream.Replicas = replicasFor(len(d.servers))
	f.storeKeys = storeKeys(d.path(source.ID), f.base)

	var errs [3]error
	f.authority, errs[0] = d.readAuthority()
	f.company, errs[1] = os.ReadFile(d.path(source.ID, companyFile))
	f.tokens, errs[2] = os.ReadFile(d.path(source.ID, tokensFile))
	if err := errors.Join(errs[:]...); err != nil {
		return Result{}, exit.Usagef("%w; a new node needs that file", err)
	}

	content, err := f.folder(added, now)
	if err != nil {
		return Result{}, err
	}
	d.writes = append(d.writes, write{path: d.path(added.ID), content: content})
	d.result.Nodes = []Node{added.node(d.dir, "https://")}
	d.result.SecretsDir, d.result.Servers = f.base.Secrets.Dir, len(d.servers)

	return d.commit()
}

// clientStream returns how a node without a replica reaches the servers.
func (f fleet) clientStream() config.StreamSection {
	stream := config.Default().Stream
	stream.Type = config.StreamExternal
	stream.Prefix = f.base.Stream.Prefix
	stream.Replicas = f.base.Stream.Replicas
	stream.TLS.CA = caFile

	for _, s := range f.servers {
		address := url.URL{Scheme: "tls", User: f.secret, Host: s.addr(clientPort)}
		stream.URLs = append(stream.URLs, address.String())
	}

	return stream
}
