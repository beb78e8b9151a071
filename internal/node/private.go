package node

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// ours matches the entries of a data directory that a node makes, or `dev` for its nodes.
var ours = lazy.Regexp(`^(ID(\.new)?|LOCK|RUNS(\.new)?|RESTORING|RESTORED(\.new)?|token(\.new)?|started|badger|conversations|estate|usage\.snapshot|jetstream|pid|addr|node\.yaml|fleet\.json|company\.yaml|node-\d+)$`)

// seatsDir is where the data directory has a folder for each seat whose programs need one.
const seatsDir = "seats"

// MakePrivate closes the data directory to other users, also one that an older build made:
// mail, history and secrets are in it. It changes what a node makes and, if there is nothing
// else in it, the directory itself. It leaves other files as they are.
func MakePrivate(dir string, log *slog.Logger) error {
	dir, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return fmt.Errorf("data_dir: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("data_dir %s: %w", dir, display.PathError(err))
	}
	closed, others := 0, 0
	for _, e := range entries {
		if e.Name() == seatsDir { // what agents made, and each seat's folder is closed
			continue
		}
		if !ours.MatchString(e.Name()) {
			others++
			continue
		}
		n, err := closeTree(filepath.Join(dir, e.Name()))
		if err != nil {
			return notPrivate(dir, err)
		}
		closed += n
	}
	info, err := os.Stat(dir)
	if err != nil {
		return notPrivate(dir, err)
	}
	if of, is := info.Sys().(*syscall.Stat_t); is && int(of.Uid) != os.Geteuid() {
		log.Warn("data_dir_of_another_user", "data_dir", dir, "uid", of.Uid, "do", "chown it to the user that runs the node: its owner can read and replace what is in it")
	} else if info.Mode().Perm()&othersRead != 0 && others > 0 {
		log.Warn("data_dir_readable", "data_dir", dir, "mode", info.Mode().Perm(), "do", "give the node a directory of its own, or chmod 700 this one: it holds other files too, so it was left as it is")
	} else {
		n, err := closeOne(dir, info)
		if err != nil {
			return notPrivate(dir, err)
		}
		closed += n
	}
	if closed > 0 {
		log.Info("data_dir_closed", "data_dir", dir, "entries", closed)
	}
	return nil
}

func notPrivate(dir string, err error) error {
	return fmt.Errorf("data_dir %s cannot be closed to other users: %w; chown it to the user that runs the node", dir, err)
}

// closeTree takes from others what they may do with a file, or with a directory and all
// below it, and counts what was changed.
func closeTree(root string) (closed int, err error) {
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.Type()&fs.ModeSymlink != 0 { // the link's target is not ours to change
			return err
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		n, err := closeOne(path, info)
		closed += n
		return err
	})
	return closed, err
}

func closeOne(path string, info fs.FileInfo) (closed int, err error) {
	if info.Mode().Perm()&othersRead == 0 {
		return 0, nil
	}
	return 1, os.Chmod(path, info.Mode().Perm()&0o700)
}
