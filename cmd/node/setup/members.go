package setup

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const minServers, maxServers = 3, 5

// replicasFor returns stream.replicas. A fleet that has four servers is on its way to five, or back to three.
func replicasFor(servers int) int {
	if servers < maxServers {
		return minServers
	}
	return maxServers
}

// link is a route or a URL, in parts that keep the operator's spelling.
type link struct{ scheme, login, addr, rest string }

var linkParts = lazy.Regexp(`(?s)^([\w+-]+://)?(.*@)?([^/]*)(.*)$`)

func parseLink(text string) link {
	parts := linkParts.FindStringSubmatch(text)
	return link{parts[1], parts[2], parts[3], parts[4]}
}

func (l link) String() string { return l.scheme + l.login + l.addr + l.rest }

// linksOf returns a copy, which c now has, of the routes or URLs in c. It also returns the port that they lead to.
func linksOf(c *nodeconfig.Config) (links *[]string, offset int) {
	links, offset = &c.Stream.Cluster.Routes, routePort
	if c.Stream.Type == nodeconfig.StreamExternal {
		links, offset = &c.Stream.URLs, clientPort
	}
	*links = slices.Clone(*links)

	return links, offset
}

// redirect returns c with the server to in the place of from. A zero from adds a server, and a zero to removes one.
// It reports false if c has a link to neither, as when the operator has put a proxy between them.
func redirect(c nodeconfig.Config, from, to Server) (_ nodeconfig.Config, found bool) {
	links, offset := linksOf(&c)
	index := func(s Server) int {
		return slices.IndexFunc(*links, func(text string) bool { return strings.EqualFold(parseLink(text).addr, s.addr(offset)) })
	}

	switch i, done := index(from), index(to) >= 0; {
	case i >= 0 && to.ID == "":
		*links = slices.Delete(*links, i, i+1)
	case i >= 0:
		changed := parseLink((*links)[i])
		changed.addr = to.addr(offset)
		(*links)[i] = changed.String()
	case from.ID == "" && !done && len(*links) > 0:
		scheme := map[int]string{routePort: "nats-route://", clientPort: "tls://"}[offset]
		*links = append(*links, link{scheme: scheme, login: parseLink((*links)[0]).login, addr: to.addr(offset)}.String())
	default:
		return c, done
	}

	return c, true
}

// rebind returns the settings of a node that moves. Only what is bound to its old address or ports changes.
func rebind(c nodeconfig.Config, from, to Server) nodeconfig.Config {
	move := func(listen string, oldPort, newPort int) string {
		host, port, err := nodeconfig.SplitListen(listen)
		if err != nil { // it is not set
			return listen
		}
		if from.sameHost(Server{Host: host}) && from.Host != to.Host {
			host, _, _ = net.SplitHostPort(to.listen(apiPort))
		}
		if port == oldPort {
			port = newPort
		}
		return net.JoinHostPort(host, strconv.Itoa(port))
	}

	for offset, listen := range []*string{apiPort: &c.API.Listen, clientPort: &c.Stream.Listen, routePort: &c.Stream.Cluster.Listen} {
		*listen = move(*listen, from.Port+offset, to.Port+offset)
	}

	switch {
	case !from.ip().IsLoopback(): // hooks on loopback are behind a proxy, which moves with them
		c.Hooks.Listen = move(c.Hooks.Listen, 0, 0)
	case c.Clustered() && !to.ip().IsLoopback(): // as in a new fleet, other machines must not send mail anonymously
		c.Stream.RequireSecret = true
	}

	return c
}

// changeServer stages the node files, and then the list of servers, for the change that redirect describes.
func (d *directory) changeServer(from, to Server) error {
	switch i := d.index(from.ID); {
	case i < 0:
		d.servers = append(d.servers, to)
	case to.ID == "":
		d.servers = slices.Delete(d.servers, i, i+1)
	default:
		d.servers[i] = to
	}
	d.result.Servers = len(d.servers)

	for _, n := range d.members() {
		if leaves := n.ID == from.ID && n.ID != to.ID; leaves {
			continue
		}
		if n.err != nil { // a node works on with its old routes, and a dead server must be replaceable
			d.warnf("%v. Its routes or URLs were not changed", n.err)
			continue
		}

		want, found := redirect(n.config, from, to)
		if !found {
			d.warnf("%s has no route or URL with the old address of %s; if it reaches that server in another way, change that yourself", d.path(n.ID, nodeFile), from)
		}
		if n.ID == from.ID {
			want = rebind(want, from, to)
		}
		if resizes := from.ID == "" || to.ID == ""; resizes && want.Stream.Replicas > 1 {
			want.Stream.Replicas = replicasFor(len(d.servers))
		}
		if err := d.edit(n, want); err != nil {
			return err
		}
	}

	return d.stageFile(d.path(serversFile), fleet{servers: d.servers}.list())
}

// Remove takes a node out of the files in dir. Its folder may have the operator's own files, so it is only renamed.
func Remove(dir, id string) (Result, error) {
	result, err := change(dir, func(d *directory) error {
		n, err := d.find(id)
		switch {
		case err != nil && id != "" && exists(d.path(id+".removed-1")):
			d.warnf("%s was removed already", id)
			return nil
		case d.index(id) < 0:
			return err
		case len(d.servers) <= minServers:
			return exitcode.Usagef("a fleet needs three servers; to put another in the place of %s, use --add ID=HOST --replace %[1]s", id)
		}

		return d.changeServer(n.Server, Server{})
	})
	path := filepath.Join(dir, id)
	if err != nil || !exists(path) {
		return result, err
	}

	for n := 1; result.Removed == "" || exists(result.Removed); n++ {
		result.Removed = fmt.Sprint(path, ".removed-", n) // no id has a dot
	}

	return result, rename(path, result.Removed)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
