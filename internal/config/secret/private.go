package secret

import (
	"io/fs"
	"os"
	"syscall"
)

// Private reports whether a file's owner and mode are fit for a secret of this process.
func Private(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return private(info.Mode(), ok && stat.Uid == 0, os.Geteuid() == 0)
}

// private allows no access but the owner's, with one exception: root may let a group read a file. That is how root hands
// a secret to a node that is not root, and the only way in which Kubernetes does. A node that is root needs no such help,
// and the group could be that of one of its agents.
func private(mode fs.FileMode, ownedByRoot, nodeIsRoot bool) bool {
	const others, groupRead = 0o077, 0o040
	if ownedByRoot && !nodeIsRoot {
		mode &^= groupRead
	}
	return mode&others == 0
}
