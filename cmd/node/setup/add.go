package setup

import (
	"cmp"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// Add writes the directory of a node without a replica, for the fleet that Init wrote into dir. The node gets the
// settings of the first server whose directory is still there. No other file changes.
func Add(dir string, added Server, now time.Time) (Result, error) {
	return change(dir, func(d *directory) error {
		if err := cmp.Or(d.checkID(added), d.checkAddress(added, apiPort)); err != nil {
			return err
		}

		return d.stageNode(added, "", now)
	})
}

// AddServer writes the directory of a server, and gives all other nodes its address. It takes the place of the server
// old or, if that is empty, is a fourth or fifth.
func AddServer(dir, old string, added Server, now time.Time) (Result, error) {
	return change(dir, func(d *directory) error {
		if err := d.enlist(added, old); err != nil {
			return err
		}

		return d.stageNode(added, old, now)
	})
}

func (d *directory) enlist(added Server, old string) (err error) {
	var leaving Server
	switch i := d.index(old); {
	case i < 0 && slices.Contains(d.servers, added): // an interrupted run lacks only the folder
		return nil
	case old == "" && len(d.servers) >= maxServers:
		return exitcode.Usagef("the fleet has five servers, and cannot have more; leave out --replica for a node that only runs seats")
	case old == "":
		err = d.checkAddress(added, routePort)
	case i < 0:
		return exitcode.Usagef("--replace: there is no server %q among %v", old, d.servers)
	case added.ID == old:
		return exitcode.Usagef("--add: give the replacement an id other than %s; to move that server with its disk, use --renew --node %s", old, added)
	default:
		leaving = d.servers[i]
		err = checkDistinct(append(d.serversBut(old), added))
	}
	if err := cmp.Or(d.checkID(added), err); err != nil {
		return err
	}

	return d.changeServer(leaving, added)
}

func (d *directory) checkID(added Server) error {
	if n, err := d.find(added.ID); err == nil && !n.retired {
		return exitcode.Usagef("the fleet already has a node %s; choose another id, or give that node a new certificate or address with --renew --node %s", added.ID, added)
	}

	return nil
}

// checkAddress refuses an address that another node has. The node s uses its ports up to the offset last.
func (d *directory) checkAddress(s Server, last int) error {
	for _, n := range d.folders {
		otherClient := n.ID != s.ID && n.config.Stream.Type == nodeconfig.StreamExternal
		overlaps := s.sameHost(n.Server) && s.Port <= n.Port && n.Port <= s.Port+last
		if otherClient && overlaps {
			return exitcode.Usagef("the node %s already has the address %s; choose another host or port", n.ID, n.addr(apiPort))
		}
	}

	return checkDistinct(append(d.serversBut(s.ID), s))
}

func (d *directory) serversBut(id string) []Server {
	return slices.DeleteFunc(slices.Clone(d.servers), func(s Server) bool { return s.ID == id })
}

// stageNode stages the folder of a new node. It comes last, so that a repeat never finds it in the way.
func (d *directory) stageNode(added Server, preferred string, now time.Time) error {
	path := d.path(added.ID)
	if err := checkEmpty(path); err != nil {
		return err
	}
	f, err := d.fleetLike(preferred)
	if err != nil {
		return err
	}
	own, err := f.folder(added, now)
	if err != nil {
		return err
	}

	d.result.Nodes = []Node{added.node(d.dir, "https://")}
	d.result.SecretsDir, d.result.Servers = f.base.Secrets.Dir, len(d.servers)

	aside := d.stage(path)
	_ = os.RemoveAll(aside)     // an interrupted run may have left it
	_ = os.Remove(target(path)) // an empty folder would be in the way of the rename

	return cmp.Or(own.create(aside), durable.Sync(aside))
}

// fleetLike has the settings of the preferred server or, if its node file does not load, of the first whose does.
func (d *directory) fleetLike(preferred string) (fleet, error) {
	source, _ := d.find(preferred) // there may be none
	if !source.config.Clustered() {
		i := slices.IndexFunc(d.folders, func(n folder) bool { return n.config.Clustered() && !n.retired })
		if i < 0 {
			return fleet{}, exitcode.Usagef("no server's %s that loads is left in %s; copy one back from its machine", nodeFile, d.dir)
		}
		source = d.folders[i]
	}

	shared, err := d.read("", caFile, caKeyFile)
	own, ownErr := d.read(source.ID, companyFile, tokensFile)
	if err := cmp.Or(err, ownErr); err != nil {
		return fleet{}, err
	}

	f := fleet{
		servers: d.servers, base: source.config, secret: url.UserPassword(source.config.Stream.Cluster.Secret()),
		authority: keyPair{shared[caFile], shared[caKeyFile]}, company: own[companyFile], tokens: own[tokensFile],
		storeKeys: storeKeys(d.path(source.ID), source.config),
	}
	if f.base.Stream.Replicas > 1 { // the first release could found a cluster with one
		f.base.Stream.Replicas = replicasFor(len(d.servers))
	}

	return f, nil
}

// clientStream returns how a node without a replica reaches the servers.
func (f fleet) clientStream() nodeconfig.StreamSection {
	stream := nodeconfig.Default().Stream
	stream.Type = nodeconfig.StreamExternal
	stream.Prefix = f.base.Stream.Prefix
	stream.Replicas = f.base.Stream.Replicas
	stream.TLS.CA = caFile

	for _, s := range f.servers {
		address := url.URL{Scheme: "tls", User: f.secret, Host: s.addr(clientPort)}
		stream.URLs = append(stream.URLs, address.String())
	}

	return stream
}
