package setup

import (
	"fmt"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process/config"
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

var linkParts = regexp.MustCompile(`(?s)^([\w+-]+://)?(.*@)?([^/]*)(.*)$`)

func parseLink(text string) link {
	parts := linkParts.FindStringSubmatch(text)
	return link{parts[1], parts[2], parts[3], parts[4]}
}

func (l link) String() string { return l.scheme + l.login + l.addr + l.rest }

// linksOf returns a copy, which c now has, of the routes or URLs in c. It also returns the port that they lead to.
func linksOf(c *config.Config) (links *[]string, offset int) {
	links, offset = &c.Stream.Cluster.Routes, routePort
	if c.Stream.Type == config.StreamExternal {
		links, offset = &c.Stream.URLs, clientPort
	}
	*links = slices.Clone(*links)

	return links, offset
}

// redirect returns c with the server to in the place of from. A zero from adds a server, and a zero to removes one.
// It reports false if c has a link to neither, as when the operator has put a proxy between them.
func redirect(c config.Config, from, to Server) (_ config.Config, found bool) {
	links, offset := linksOf(&c)
	index := func(s Server) int {
		return slices.IndexFunc(*links, func(text string) bool { return strings.EqualFold(parseLink(text).addr, s.addr(offset)) })
	}
	i := index(from)
	done := index(to) >= 0

	switch {
	case from.addr(offset) == to.addr(offset):
	case i >= 0 && (to.ID == "" || done):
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
func rebind(c config.Config, from, to Server) config.Config {
	newHost, _, _ := net.SplitHostPort(to.listen(apiPort))
	listeners := []*string{apiPort: &c.API.Listen, clientPort: &c.Stream.Listen, routePort: &c.Stream.Cluster.Listen}
	if !from.ip().IsLoopback() { // hooks on loopback are behind a proxy, which moves with them
		listeners = append(listeners, &c.Hooks.Listen)
	}

	for offset, listen := range listeners {
		host, port, err := config.SplitListen(*listen)
		if err != nil { // it is not set
			continue
		}
		if host != "" && from.sameHost(Server{Host: host}) && from.Host != to.Host {
			host = newHost
			// As in a new fleet, other machines must not be able to send mail anonymously.
			c.Stream.RequireSecret = c.Stream.RequireSecret || (offset == clientPort && from.ip().IsLoopback() && !to.ip().IsLoopback())
		}
		if offset <= routePort && port == from.Port+offset {
			port = to.Port + offset
		}
		*listen = net.JoinHostPort(host, strconv.Itoa(port))
	}

	return c
}

// changeServer prepares the node files, and then the list of servers, for the change that redirect describes.
func (d *directory) changeServer(from, to Server) error {
	leaving := from.ID
	if from.ID == to.ID {
		leaving = ""
	}
	members, err := d.members(leaving)
	if err != nil { // a node works on with its old routes, and a dead server must be replaceable
		d.warnf("%v; change that file's routes or URLs yourself", err)
	}

	switch i := d.index(from.ID); {
	case i < 0:
		d.servers = append(d.servers, to)
	case to.ID == "":
		d.servers = slices.Delete(d.servers, i, i+1)
	default:
		d.servers[i] = to
	}

	for _, n := range members {
		want, found := redirect(n.config, from, to)
		if !found {
			d.warnf("%s has no route or URL with the old address of %s; if it reaches that server in another way, change that yourself", d.path(n.ID, nodeFile), from)
		}
		if n.ID == from.ID {
			want = rebind(want, from, to)
		}
		if from.ID == "" || to.ID == "" {
			want.Stream.Replicas = replicasFor(len(d.servers))
		}
		if err := d.edit(n, want); err != nil {
			return err
		}
	}
	d.put(d.path(serversFile), fleet{servers: d.servers}.list())

	return nil
}

// Remove takes a node out of the files in dir. Its folder may have the operator's own files, so it is only renamed.
func Remove(dir, id string) (Result, error) {
	d, err := load(dir)
	if err != nil {
		return Result{}, err
	}

	_, hasFolder := d.folders[id]
	switch i := d.index(id); {
	case i >= 0 && len(d.servers) <= minServers:
		err = exit.Usagef("a fleet needs three servers; to put another in the place of %s, use --add ID=HOST --replace %[1]s", id)
	case i >= 0:
		err = d.changeServer(d.servers[i], Server{})
	case !hasFolder:
		err = exit.Usagef("--remove: there is no node %q among %s", id, strings.Join(slices.Sorted(maps.Keys(d.folders)), ", "))
	}
	if err != nil {
		return Result{}, err
	}

	d.result.Servers = len(d.servers)
	result, err := d.commit()
	if err != nil || !hasFolder {
		return result, err
	}
	for n := 1; result.Removed == ""; n++ {
		name := d.path(fmt.Sprint(id, ".removed-", n)) // no id has a dot
		if _, err := os.Lstat(name); err != nil {
			result.Removed = name
		}
	}

	return result, rename(d.path(id), result.Removed)
}
