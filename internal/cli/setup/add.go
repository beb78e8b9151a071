package setup

import (
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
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
	if err := errors.Join(checkDistinct(all), checkEmpty(filepath.Join(dir, added.ID))); err != nil {
		return Result{}, err
	}

	return f.write(dir, files{}, now, added)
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
