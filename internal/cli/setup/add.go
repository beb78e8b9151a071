package setup

import (
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process/config"
)

// Add writes the directory of a node without a replica, for the fleet that Init wrote into dir. The node gets the
// settings of the first server whose directory is still there. No other file changes.
func Add(dir string, added Server, now time.Time) (Result, error) {
	f, err := load(dir, "")
	if err != nil {
		return Result{}, notAFleet(err)
	}

	all := append(slices.Clone(f.servers), added)
	if err := errors.Join(checkDistinct(all), checkEmpty(filepath.Join(dir, added.ID)), checkAddressFree(dir, added)); err != nil {
		return Result{}, err
	}

	return f.write(dir, files{}, now, added)
}

// checkAddressFree refuses the address of a node whose directory is in dir, since the list of servers lacks the nodes
// that Add wrote. A node may listen on every interface, so its certificate says which host it has.
func checkAddressFree(dir string, added Server) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}

	for _, entry := range entries {
		node := filepath.Join(dir, entry.Name())
		c, _, err := config.Load(filepath.Join(node, nodeFile), nil, nil)
		if err != nil { // most entries are not nodes
			continue
		}
		host, port, _ := net.SplitHostPort(c.API.Listen)
		if c.Stream.Type != config.StreamExternal || port != strconv.Itoa(added.Port) {
			continue
		}

		pair, err := tls.LoadX509KeyPair(filepath.Join(node, certFile), filepath.Join(node, keyFile))
		certified := err == nil && pair.Leaf.VerifyHostname(added.Host) == nil
		if certified || host == added.ip().String() {
			return exit.Usagef("the node %s already has the address %s; choose another host or port", entry.Name(), added.addr(apiPort))
		}
	}

	return nil
}

func notAFleet(err error) error {
	return exit.Usagef("%w; --add needs the directory that `tenure init --server` wrote", err)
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

// redirectClients returns, as pending files, the node files that Add wrote, with added in the place of old.
func redirectClients(dir string, old, added Server) (files, error) {
	oldURL := regexp.MustCompile("@" + regexp.QuoteMeta(old.addr(clientPort)) + `\b`)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	out := files{}
	for _, entry := range entries {
		name := filepath.Join(entry.Name(), nodeFile)
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err == nil && oldURL.Match(text) { // most entries are not nodes
			out[name+pending] = oldURL.ReplaceAllLiteral(text, []byte("@"+added.addr(clientPort)))
		}
	}

	return out, nil
}
