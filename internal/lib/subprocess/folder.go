package subprocess

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Folder is where the programs of a seat find what is theirs alone.
type Folder struct {
	Path string
	// Below is a folder above Path. Programs of other users may pass through it and through what is
	// between the two, but list and read nothing there. "" means Path.
	Below string
	// Tmp names the folder for temporary files, if programs are to share it. With "", Open empties it.
	Tmp string
	// Home: also programs of this process's user get a HOME of their own.
	Home bool
	// Group: of another user's programs, only those that also have the same group reach the folders. See User.Apart.
	Group bool
	// Slot tells apart programs that run at once. Each slot has its own working folder; all have one HOME, where
	// logins are kept.
	Slot int
	// OneWork: all slots work in the folder of slot 0.
	OneWork bool
}

// work returns the name of the slot's working folder: work, work-2, work-3 and so on.
func (f Folder) work() string {
	if f.Slot == 0 || f.OneWork {
		return "work"
	}
	return "work-" + strconv.Itoa(f.Slot+1)
}

// userFolder and a number name the folder of another user's programs.
const userFolder = "user-"

// runsFolder has a folder for each running program, with what ends with it.
const runsFolder = "runs"

// Home has the folders of one program.
type Home struct {
	Work string
	Tmp  string
	Home string // "" if it keeps that of its user

	user *User
	run  string // what Close removes
}

// Env returns the variables that name the folders.
func (h Home) Env() []string {
	if h.Home == "" {
		return []string{"TMPDIR=" + h.Tmp}
	}
	return []string{"TMPDIR=" + h.Tmp, "HOME=" + h.Home}
}

// All returns the folders.
func (h Home) All() []string {
	return slices.DeleteFunc([]string{h.Work, h.Tmp, h.Home}, func(dir string) bool { return dir == "" })
}

// Root returns the folder that has the lasting folders of a user's programs, nil for this process's user.
func (f Folder) Root(user *User) string {
	if user == nil {
		return f.Path
	}
	return filepath.Join(f.Path, userFolder+strconv.FormatUint(uint64(user.UID), 10))
}

// Lasting returns the folders that Open makes.
func (f Folder) Lasting(user *User) Home {
	root := f.Root(user)
	h := Home{Work: filepath.Join(root, f.work()), Tmp: filepath.Join(root, cmp.Or(f.Tmp, "tmp")), user: user}
	if user != nil || f.Home {
		h.Home = filepath.Join(root, "home")
	}
	return h
}

// Open makes the folders of a program that user runs, nil for this process's user. Each user gets others.
func (f Folder) Open(user *User) (Home, error) {
	h := f.Lasting(user)
	if f.Tmp == "" {
		Remove(h.Tmp) // what the program before left
	}
	return h, f.make(f.Root(user), h)
}

// OpenRun is Open for a program that gets a new Tmp, which Home.Close removes. If it is to leave nothing, all its folders
// are like that. Call Close also after an error.
func (f Folder) OpenRun(user *User, leaveNothing bool) (Home, error) {
	h := f.Lasting(user)
	h.run = filepath.Join(f.Root(user), runsFolder, rand.Text()[:10]) // short, since the path of a socket is limited
	h.Tmp = filepath.Join(h.run, "tmp")
	if leaveNothing {
		h.Work = filepath.Join(h.run, "work")
	}
	if leaveNothing && h.Home != "" {
		h.Home = filepath.Join(h.run, "home")
	}
	return h, f.make(h.run, h)
}

// Close removes the folders that end with the program. Call it once that has ended.
func (h Home) Close() {
	if h.run != "" {
		Remove(h.run)
	}
}

// make makes root, and the folders of h, which are in it or in a folder above it.
func (f Folder) make(root string, h Home) error {
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}
	if h.user != nil {
		if err := f.admit(h.user, root); err != nil {
			return err
		}
	}
	for _, dir := range h.All() { // root itself stays the node's, so the user can put nothing else in their place
		if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
			return err
		}
		if h.user != nil {
			if err := os.Lchown(dir, int(h.user.UID), int(h.user.GID)); err != nil {
				return err
			}
		}
	}

	return nil
}

// MoveRuns moves away the folders that should have ended with their programs, and returns them for Remove. Call it only
// while none of the folder's programs runs.
func (f Folder) MoveRuns() (old []string) {
	for _, dir := range f.ofAllUsers(runsFolder) {
		_ = os.Rename(dir, dir+aside+rand.Text()) // else the next call tries again
	}

	return f.ofAllUsers(runsFolder + aside + "*")
}

// aside and a random text end the name of a folder that Empty has moved.
const aside = ".old-"

// Empty replaces the Tmp folders of all users' programs with empty ones. Call it only after these programs have ended.
// Removing the old folders may take long, so Empty moves them aside and returns them, with any that earlier calls
// left. The caller removes them with Remove.
func (f Folder) Empty() (old []string) {
	tmp := cmp.Or(f.Tmp, "tmp")
	for _, dir := range f.ofAllUsers(tmp) {
		info, err := os.Lstat(dir)
		if err != nil || !info.IsDir() { // a program may have put a link there
			continue
		}
		if os.Rename(dir, dir+aside+rand.Text()) != nil || os.Mkdir(dir, 0o700) != nil {
			continue // Open makes it
		}
		if of, is := info.Sys().(*syscall.Stat_t); is { // Open may have been called for programs that start later
			_ = os.Lchown(dir, int(of.Uid), int(of.Gid))
		}
	}
	return f.ofAllUsers(tmp + aside + "*")
}

// ofAllUsers returns the paths that match the pattern in the folders of all users' programs.
func (f Folder) ofAllUsers(pattern string) (paths []string) {
	for _, pattern := range []string{pattern, userFolder + "*/" + pattern} {
		found, _ := fs.Glob(os.DirFS(f.Path), pattern) // fails for a wrong pattern only
		for _, path := range found {
			paths = append(paths, filepath.Join(f.Path, path))
		}
	}
	return paths
}

// admit lets the user pass through root, which stays the node's.
func (f Folder) admit(user *User, root string) error {
	if !f.Group {
		return f.letThrough(root)
	}
	return errors.Join(os.Chown(root, -1, int(user.GID)), os.Chmod(root, 0o710), f.letThrough(filepath.Dir(root)))
}

// letThrough opens the way to dir.
func (f Folder) letThrough(dir string) error {
	for top := cmp.Or(f.Below, f.Path); strings.HasPrefix(dir, top); dir = filepath.Dir(dir) {
		info, err := os.Stat(dir)
		if err != nil {
			return err
		}
		if mode := info.Mode().Perm(); mode&0o011 != 0o011 {
			if err := os.Chmod(dir, mode|0o011); err != nil {
				return err
			}
		}
	}
	return nil
}

// Write makes a new file in Tmp that only the program's user may read.
func (h Home) Write(name string, text []byte) (err error) {
	// O_EXCL: another program of the same user may have put a link there.
	file, err := os.OpenFile(filepath.Join(h.Tmp, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if h.user != nil {
		if err := file.Chown(int(h.user.UID), int(h.user.GID)); err != nil {
			return err
		}
	}
	_, err = file.Write(text)
	return err
}
