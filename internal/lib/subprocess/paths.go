package subprocess

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxLinks is how many links Linux follows in one path.
const maxLinks = 40

// Resolve follows the links in a path, on which bwrap mounts nothing, and also returns where they are.
// The target is "" if nothing is there.
func Resolve(path string) (target string, links []string) {
	if !filepath.IsAbs(path) {
		dir, err := syscall.Getwd()
		if err != nil {
			return "", nil
		}
		path = dir + "/" + path
	}
	target = "/"
	for rest := strings.Split(path, "/"); len(rest) > 0; {
		next := filepath.Join(target, rest[0])
		rest = rest[1:]
		info, err := os.Lstat(next)
		if err != nil {
			return "", links
		}
		if info.Mode()&os.ModeSymlink == 0 {
			target = next
			continue
		}
		to, err := os.Readlink(next)
		if err != nil || len(links) == maxLinks {
			return "", links
		}
		if filepath.IsAbs(to) {
			target = "/"
		}
		links, rest = append(links, next), append(strings.Split(to, "/"), rest...)
	}
	return target, links
}

// maxFirstLine is how much of a script's first line Linux reads.
const maxFirstLine = 256

// Interpreter returns the program that the first line of a script names, "" if the file is no script.
func Interpreter(path string) string {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // it may be a pipe
	if err != nil {
		return ""
	}
	defer file.Close()

	head := make([]byte, maxFirstLine)
	n, _ := file.Read(head)
	line, isScript := strings.CutPrefix(string(head[:n]), "#!")
	if !isScript {
		return ""
	}

	line = strings.TrimLeft(line, " \t")
	if end := strings.IndexAny(line, " \t\n"); end >= 0 { // a CR belongs to the name
		return line[:end]
	}

	return line
}

// above lists the folders between the root and a path, from the top.
func above(path string) (dirs []string) {
	for i := 1; i < len(path); i++ {
		if path[i] == '/' {
			dirs = append(dirs, path[:i])
		}
	}
	return dirs
}

// within says whether path is dir or below it.
func within(path, dir string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(dir, "/")+"/")
}

// Rights to a folder.
const (
	mayEnter os.FileMode = 0o1
	mayList  os.FileMode = 0o4
)

// stops returns what finds the first folder above a path that the user cannot enter, "" if there is none. It looks at each
// folder once.
func (u *User) stops() func(path string) string {
	open := map[string]bool{}

	return func(path string) string {
		for _, dir := range above(path) {
			if open[dir] = open[dir] || u.may(dir, mayEnter); !open[dir] {
				return dir
			}
		}

		return ""
	}
}

// may reports whether a folder may grant the user these rights. It is true if that is not known, and for nil, which
// is this process's user.
func (u *User) may(dir string, rights os.FileMode) bool {
	if u == nil {
		return true
	}
	info, err := os.Stat(dir)
	if err != nil {
		return true
	}
	mode := info.Mode().Perm()
	switch of, is := info.Sys().(*syscall.Stat_t); {
	case !is:
		return true
	case of.Uid == u.UID:
		mode >>= 6
	case of.Gid == u.GID || slices.Contains(u.Groups, of.Gid):
		mode >>= 3
	}
	if mode&rights == rights {
		return true
	}
	_, err = unix.Getxattr(dir, "system.posix_acl_access", nil)
	return err == nil
}
