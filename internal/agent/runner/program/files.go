package program

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// filesPrefix and a random text name the folder with the files of one turn.
const filesPrefix = "attachments-"

// placedFiles are the files of one turn on this node's disk.
type placedFiles struct {
	Request runner.Request // with the path of each file, or why it is left out
	Dir     string         // has them all; "" if there are none
}

// Remove removes the files. Call it when the turn is over.
func (p placedFiles) Remove() {
	if p.Dir != "" {
		subprocess.Remove(p.Dir)
	}
}

// placeFiles writes the request's files for a program whose folders are made. They go into its temporary folder, which
// it can reach however it is isolated, and other isolated programs cannot.
func (e Exec) placeFiles(ctx context.Context, req runner.Request) (p placedFiles, err error) {
	var dir *os.Root
	written := 0
	p.Request = req.EditFiles(func(a *events.Attachment) {
		var data []byte
		if err == nil {
			data, a.LeftOut, err = req.ReadFile(ctx, *a)
		}
		if err != nil || a.LeftOut != "" {
			return
		}
		if dir == nil {
			dir, p.Dir, err = e.makeFilesDir()
		}
		if written++; err == nil {
			name := strconv.Itoa(written) + "-" + fileName(a.Name)
			a.Path, err = filepath.Join(p.Dir, name), writeFile(dir, name, data, e.env.User)
		}
		if err != nil {
			err = fmt.Errorf("%s %w: its files cannot be written: %w", e, runner.ErrNotStarted, err)
		}
	})
	if dir != nil {
		_ = dir.Close()
	}
	if err != nil {
		p.Remove()
	}
	return p, err
}

// makeFilesDir works through roots, because a program that is running may swap folders for links.
func (e Exec) makeFilesDir() (dir *os.Root, path string, err error) {
	parent := cmp.Or(e.home.Tmp, os.TempDir())
	above, err := os.OpenRoot(filepath.Dir(parent))
	if err != nil {
		return nil, "", err
	}
	defer func() { _ = above.Close() }()
	name := filepath.Join(filepath.Base(parent), filesPrefix+rand.Text())
	if err := above.Mkdir(name, 0o700); err != nil {
		return nil, "", err
	}
	if dir, err = above.OpenRoot(name); err == nil && e.env.User != nil {
		err = above.Lchown(name, int(e.env.User.UID), int(e.env.User.GID))
	}
	return dir, filepath.Join(above.Name(), name), err
}

func writeFile(dir *os.Root, name string, data []byte, user *subprocess.User) (err error) {
	file, err := dir.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if user != nil {
		err = file.Chown(int(user.UID), int(user.GID))
	}
	if err == nil {
		_, err = file.Write(data)
	}
	return errors.Join(err, file.Close())
}

// fileName returns a name that means nothing to a shell, since agents paste paths into commands.
func fileName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '.' || r == '-' {
			return r
		}
		return '_'
	}, attach.CleanName(name))
}

// turnLine places the request's files, and returns the line that names them. The caller removes them, also after an error.
func (e Exec) turnLine(ctx context.Context, req runner.Request) ([]byte, placedFiles, error) {
	files, err := e.placeFiles(ctx, req)
	if err != nil {
		return nil, files, err
	}
	line, err := runner.EncodeTurn(files.Request)
	return line, files, err
}

// withPaths is turnLine for a turn whose line was encoded before it had a program.
func (e Exec) withPaths(ctx context.Context, req runner.Request, line []byte) ([]byte, placedFiles, error) {
	if len(req.Files()) == 0 {
		return line, placedFiles{}, nil
	}
	return e.turnLine(ctx, req)
}

// reading returns the kind with permission to read the turn's files in dir, if it needs that.
func (k CLIKind) reading(dir string) CLIKind {
	if dir == "" || k.dirFlag == "" {
		return k
	}
	return k.With([]string{k.dirFlag + "=" + dir})
}
