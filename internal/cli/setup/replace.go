package setup

import (
	"bytes"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/process/config"
)

// pending ends the name of a file that is about to replace another.
const pending = ".new"

// Replace writes the directory of a server that takes the place of old in the fleet that Init wrote into dir. It also
// updates that server's address in the other node files there.
func Replace(dir, old string, added Server, now time.Time) (Result, error) {
	f, err := load(dir, old)
	if err != nil {
		return Result{}, notAFleet(err)
	}
	i := slices.IndexFunc(f.servers, func(s Server) bool { return s.ID == old })
	switch {
	case i < 0:
		return Result{}, exit.Usagef("--replace: there is no server %q among %v", old, f.servers)
	case added.ID == old:
		return Result{}, exit.Usagef("--add: give the replacement an id other than %s", old)
	}

	out, err := redirectClients(dir, f.servers[i], added)
	if err != nil {
		return Result{}, err
	}

	oldRoute := regexp.MustCompile("@" + regexp.QuoteMeta(f.servers[i].addr(routePort)) + `\b`)
	f.servers[i] = added
	if err := errors.Join(checkDistinct(f.servers), checkEmpty(filepath.Join(dir, added.ID))); err != nil {
		return Result{}, err
	}

	out[serversFile+pending] = f.list()
	for _, s := range f.servers {
		name := filepath.Join(s.ID, nodeFile)
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return Result{}, err
		}
		// Replacing text keeps the operator's edits and comments.
		if edited := oldRoute.ReplaceAllLiteral(text, []byte("@"+added.addr(routePort))); !bytes.Equal(edited, text) {
			out[name+pending] = edited
		}
	}
	result, err := f.write(dir, out, now, added)
	for name := range out {
		if target, ok := strings.CutSuffix(name, pending); ok && err == nil {
			err = os.Rename(filepath.Join(dir, name), filepath.Join(dir, target))
		}
	}
	return result, err
}

// load reads a fleet back. The settings are those of the preferred server or, if its directory is gone, of another.
func load(dir, preferred string) (f fleet, err error) {
	read := func(path ...string) (content []byte) {
		if err == nil {
			content, err = os.ReadFile(filepath.Join(dir, filepath.Join(path...)))
		}
		return content
	}
	var source string
	for line := range strings.FieldsSeq(string(read(serversFile))) {
		s, err := ParseServer(line)
		if err != nil {
			return f, err
		}
		f.servers = append(f.servers, s)
		if _, err := os.Stat(filepath.Join(dir, s.ID, nodeFile)); err == nil && (source == "" || s.ID == preferred) {
			source = s.ID
		}
	}
	if err == nil && source == "" {
		return f, errors.New("no server's " + nodeFile + " is left in " + dir)
	}
	f.authority, f.company, f.tokens = keyPair{read(caFile), read(caKeyFile)}, read(source, companyFile), read(source, tokensFile)
	if err != nil {
		return f, err
	}
	f.base, _, err = config.Load(filepath.Join(dir, source, nodeFile), nil, nil)
	f.secret = url.UserPassword(f.base.Stream.Cluster.Secret())
	f.storeKeys = storeKeys(filepath.Join(dir, source), f.base)

	return f, err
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
