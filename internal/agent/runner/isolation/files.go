// Package isolation decides what keeps a role's programs from the node and from each other: which files they cannot see
// or change, where its MCP servers run, and what an operator must be warned of. Package subprocess enforces it.
package isolation

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// copies end the names of what editors and operators leave beside a file.
var copies = []string{"~", ".bak", ".old", ".new", ".orig"}

// Hidden returns what a confined program does not see: whatever has a secret of this node or of its fleet. The result
// is never nil, and may name files that do not exist yet.
func Hidden(c nodeconfig.Config) []string {
	state, _ := statedir.Path() // "" without a home, and then no token is left there
	paths := absolute(slices.Concat(
		[]string{c.File, state, os.Getenv("TENURE_TOKEN_FILE")}, namedFiles(c, workdir()), commandFiles(c.Secrets.Command), fleetFiles(c), dataDirsBeside(c.DataDir),
	))
	for _, path := range paths {
		if isFile(path) {
			for _, suffix := range copies {
				paths = append(paths, path+suffix)
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// namedFiles returns the private files that a node file names, for a node that runs in dir.
func namedFiles(c nodeconfig.Config, dir string) []string {
	paths := from(dir, append([]string{
		c.DataDir, c.Secrets.Dir, c.API.Tokens, c.API.TLS.Key, c.Hooks.TLS.Key, c.Stream.TLS.Key, c.Stream.Credentials,
		c.Embeddings.KeyFile, c.Chat.KeyFile, c.Tracing.HeadersFile, c.API.OIDC.ClientSecretFile, c.Logging.File,
		c.Archive.KeyFile, c.S3.CredentialsFile, folderOf(c.Archive.Store), folderOf(c.Backup.Store),
	}, c.Confine.Hide...))
	for _, log := range from(dir, []string{c.Logging.File}) {
		entries, _ := os.ReadDir(parent(log))
		for _, e := range entries {
			if suffix, ok := strings.CutPrefix(e.Name(), filepath.Base(log)); ok && rotated.MatchString(suffix) {
				paths = append(paths, log+suffix)
			}
		}
	}
	return paths
}

// folderOf returns the path of a store that is a folder, or "".
func folderOf(store string) string {
	if at, err := objectstore.ParseLocation(store); err == nil && at.Bucket == "" {
		return at.Path
	}
	return ""
}

// rotated matches what logrotate appends to the name of a log.
var rotated = lazy.Regexp(`^[.-]\d`)

// dataDirsBeside returns the data directories that lie beside this one. Each may host a replica of all mail.
func dataDirsBeside(dataDir string) (dirs []string) {
	for _, own := range absolute([]string{dataDir}) {
		above := parent(own)
		entries, _ := os.ReadDir(above)
		for _, e := range entries {
			if dir := filepath.Join(above, e.Name()); !e.Type().IsRegular() && isFile(dir+"/ID") && isFile(dir+"/LOCK") {
				dirs = append(dirs, dir)
			}
		}
	}
	return dirs
}

// ReadOnly returns what a confined program must not change, because the node reads or runs it at its next start.
// companyFile is "" for none.
func ReadOnly(c nodeconfig.Config, companyFile string) []string {
	self, _ := os.Executable()
	return absolute(append([]string{companyFile, self, c.API.TLS.Cert, c.Hooks.TLS.Cert, c.Stream.TLS.Cert, c.Stream.TLS.CA}, c.Confine.ReadOnly...))
}

// Frozen returns the folders in which a hidden file could be replaced or created. It leaves out those in the roles' dirs,
// as subprocess.Confinement demands.
func Frozen(hidden, roleDirs []string) []string {
	var dirs []string
	for _, path := range hidden {
		if info, err := os.Stat(path); err != nil || !info.IsDir() {
			dirs = append(dirs, parent(path), parent(resolved(path)))
		}
	}
	slices.Sort(dirs)
	return slices.DeleteFunc(slices.Compact(dirs), func(dir string) bool { return dir == "" || inAny(dir, roleDirs) })
}

var (
	// initFiles are what `tenure init` writes beside the nodes' folders, except the authority's public certificate.
	initFiles = []string{"admin.token", "ca.key", "servers.txt"}
	// nodeFiles are the secrets in one of these folders.
	nodeFiles = []string{"node.yaml", "tokens", "node.key"}
	// devNode matches a node's folder under `tenure dev --nodes`, which writes devFiles beside it.
	devNode  = lazy.Regexp(`^node-\d+$`)
	devFiles = []string{"fleet.json"}
)

// fleetFiles returns the fleet's secrets and the other nodes' folders, if this node's files are where `tenure init` or
// `tenure dev` wrote them. No node file says so, and so the layout has to.
func fleetFiles(c nodeconfig.Config) (files []string) {
	var homes []string
	for _, path := range absolute([]string{c.File, c.API.Tokens, c.DataDir}) {
		homes = append(homes, parent(path), parent(resolved(path)))
	}
	homes = append(homes, resolved(workdir()))
	slices.Sort(homes)
	for _, home := range slices.Compact(homes) {
		top, shared := filepath.Dir(home), initFiles
		if devNode.MatchString(filepath.Base(home)) {
			shared = slices.Concat(shared, devFiles)
		}
		if home == "" || !hasAny(home, nodeFiles) || !hasAny(top, shared) {
			continue
		}
		files = slices.Concat(files, in(top, shared), in(home, nodeFiles))
		entries, _ := os.ReadDir(top) // what the node cannot list, its programs cannot either
		for _, e := range entries {
			if dir := filepath.Join(top, e.Name()); resolved(dir) != home && hasAny(dir, nodeFiles) {
				files = append(files, dir)
				if other, _, err := nodeconfig.Load(filepath.Join(dir, "node.yaml"), []string{"HOME=" + os.Getenv("HOME")}, nil); err == nil {
					files = append(files, namedFiles(other, dir)...)
				}
			}
		}
	}
	return files
}

// interpreter matches the names of programs that run or print a file, wherever they are installed.
var interpreter = lazy.Regexp(`^(env|sh|bash|dash|zsh|busybox|cat|python[\d.]*|uv|node|deno|bun|ruby|perl|php|java)$`)

// commandFiles returns the program of secrets.command and the files that its arguments name. It leaves out interpreters
// and the system's programs: they hold no secret, and agents need them.
func commandFiles(command []string) (files []string) {
	for i, word := range command {
		if i == 0 {
			word, _ = exec.LookPath(word)
		} else if _, value, ok := strings.Cut(word, "="); ok && !isFile(word) {
			word = value
		}
		system := slices.Contains([]string{"/bin", "/sbin", "/usr/bin", "/usr/sbin"}, parent(word))
		if isFile(word) && !system && !interpreter.MatchString(filepath.Base(word)) {
			files = append(files, word)
		}
	}
	return files
}

// absolute returns the paths that are not empty, from the root. It does not clean them, since ".." after a link does
// not lead back.
func absolute(paths []string) []string { return from(workdir(), paths) }

// from is absolute for a process that runs in dir.
func from(dir string, paths []string) []string {
	all := []string{}
	for _, path := range paths {
		switch {
		case filepath.IsAbs(path):
			all = append(all, path)
		case path != "":
			all = append(all, dir+"/"+path)
		}
	}
	return all
}

// workdir returns the working directory without links, which $PWD may have.
func workdir() string {
	dir, err := syscall.Getwd()
	if err != nil {
		return "."
	}
	return dir
}

// resolved returns a path without links, "" if nothing is there.
func resolved(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if path == "" || err != nil {
		return ""
	}
	return target
}

// resolvedAll returns the paths at which something is, without links.
func resolvedAll(paths []string) (targets []string) {
	for _, path := range paths {
		if target := resolved(path); target != "" {
			targets = append(targets, target)
		}
	}

	return targets
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// parent returns the resolved folder that has the path's last name.
func parent(path string) string {
	dir, _ := filepath.Split(strings.TrimRight(path, "/"))
	return resolved(dir)
}

// within reports whether path is dir or below it.
func within(path, dir string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(dir, "/")+"/")
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

func in(dir string, names []string) (paths []string) {
	for _, name := range names {
		paths = append(paths, filepath.Join(dir, name))
	}
	return paths
}

func hasAny(dir string, names []string) bool { return slices.ContainsFunc(in(dir, names), isFile) }
