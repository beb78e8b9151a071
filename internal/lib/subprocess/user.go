package subprocess

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// User is an operating-system user that programs run as.
type User struct {
	Name   string
	UID    uint32
	GID    uint32
	Groups []uint32 // beside GID
}

func (u *User) credential() *syscall.Credential {
	return &syscall.Credential{Uid: u.UID, Gid: u.GID, Groups: u.Groups}
}

// CanSwitch returns why this process cannot run programs as other users, nil if it can. A process with the
// capability to change its user could as well be root.
func CanSwitch() error {
	if uid := os.Geteuid(); uid != 0 {
		return fmt.Errorf("it runs as user %d, not as root", uid)
	}
	return nil
}

// FindUser returns the user with that name or number. A number needs no entry in the list of users: its
// group has the same number then. It fails if this process cannot run programs as that user.
func FindUser(name string) (*User, error) {
	if err := CanSwitch(); err != nil {
		return nil, fmt.Errorf("this node cannot run programs as user %s: %w: run the node as root, or remove `user` from the role", name, err)
	}
	entry, err := user.Lookup(name)
	if number, bad := strconv.ParseUint(name, 10, 32); err != nil && bad == nil {
		if entry, err = user.LookupId(name); err != nil {
			return newUser(name, uint32(number), uint32(number), nil)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("this node has no user %q: add the user, or write another one into the role", name)
	}
	uid, err1 := strconv.ParseUint(entry.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(entry.Gid, 10, 32)
	names, err3 := entry.GroupIds()
	groups := make([]uint32, 0, len(names))
	for _, group := range names {
		if id, err := strconv.ParseUint(group, 10, 32); err == nil && id != gid {
			groups = append(groups, uint32(id))
		}
	}
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, fmt.Errorf("user %q: %w", name, err)
	}
	return newUser(entry.Username, uint32(uid), uint32(gid), groups)
}

func newUser(name string, uid, gid uint32, groups []uint32) (*User, error) {
	if uid == 0 {
		return nil, fmt.Errorf("user %q is root, who can do whatever the node can: write another one into the role", name)
	}
	return &User{name, uid, gid, groups}, nil
}

// firstSpareGroup begins numbers that neither distributions nor systemd assign, and that a container with 65,536 ids has.
const firstSpareGroup = 61000

// Apart returns the same user with a primary group that the machine does not use. Linux lets a process read another's
// memory and environment only if their users and groups both match, so u's programs cannot read those of the result.
// It keeps u's groups, and with them its rights to files.
func (u User) Apart() *User {
	u.Groups = append(slices.Clone(u.Groups), u.GID)
	for u.GID = firstSpareGroup; ; u.GID++ {
		if _, err := user.LookupGroupId(strconv.FormatUint(uint64(u.GID), 10)); err != nil && !slices.Contains(u.Groups, u.GID) {
			return &u
		}
	}
}

// CertificateVariables name the files that a program must read to trust a server.
var CertificateVariables = strings.Fields("SSL_CERT_FILE SSL_CERT_DIR NODE_EXTRA_CA_CERTS REQUESTS_CA_BUNDLE CURL_CA_BUNDLE GIT_SSL_CAINFO PIP_CERT")

// commonVariables are those of a node that any program gets.
var commonVariables = append(strings.Fields("PATH LANG LC_ALL LC_CTYPE TZ HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY "+
	"http_proxy https_proxy all_proxy no_proxy"), CertificateVariables...)

// common returns what of a node's environment is for any program.
func common(environ []string) (env []string) {
	for _, entry := range environ {
		if name, _, _ := strings.Cut(entry, "="); slices.Contains(commonVariables, name) {
			env = append(env, entry)
		}
	}
	return env
}
