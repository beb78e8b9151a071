package wrapper

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// clonePauses are the pauses between tries at cloning.
var clonePauses = []time.Duration{2 * time.Second, 20 * time.Second}

// prepare makes the checkout, unless an earlier launch has left one.
func (p Plan) prepare() error {
	if exists(filepath.Join(p.Dir, ".git")) {
		return nil
	}

	unready := filepath.Join(p.Tmp, UnreadyFile)
	if err := os.WriteFile(unready, nil, 0o600); err != nil {
		return err
	}

	for try := 0; ; try++ {
		err := p.clone()
		if err == nil {
			return os.Remove(unready)
		}
		if try == len(clonePauses) {
			return err
		}

		fmt.Fprintln(os.Stderr, "tenure:", err)
		<-time.After(clonePauses[try])
	}
}

func (p Plan) clone() error {
	g := newGit(p)
	left, err := os.ReadDir(p.Dir) // a try that has failed may have left files
	g.check(err)
	for _, e := range left {
		g.check(os.RemoveAll(filepath.Join(p.Dir, e.Name())))
	}

	// git fetches each missing version of a file with a request of its own, so only those of large files are left out.
	// Where Git LFS is installed, it would fail the checkout, because the proxy does not serve its objects.
	args := []string{
		"clone", "--quiet", "--no-checkout", "--filter=blob:limit=1m", "--config", "lfs.fetchexclude=*",
		"--config", "user.name=" + p.Seat, "--config", "user.email=" + email(p.Seat),
	}
	if p.Base == "" {
		g.run(append(args, "--", p.URL, ".")...)
	} else {
		g.run(append(args, "--branch="+p.Base, "--", p.URL, ".")...)
		g.run("remote", "set-head", "--", "origin", p.Base) // agents' tools look there for the branch to compare with
	}
	g.run("checkout", "--quiet", "-B", cmp.Or(p.Branch, g.run("branch", "--show-current")), p.Start)

	// A file can differ from its checkout, as when it was committed with CRLF before .gitattributes called it text.
	if g.run("diff-files", "--name-only") != "" {
		g.check(p.outdateFiles())
	}

	return g.err()
}

// outdateFiles makes the index newer than the files. git reads a file whose time and size are in its index only if both are from
// the same second. So `git commit -a` then leaves it alone.
func (p Plan) outdateFiles() error {
	<-time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second + clockLag)))
	return os.Chtimes(filepath.Join(p.Dir, ".git", "index"), time.Time{}, time.Now())
}

// clockLag is how far the time stamps of files can be behind the clock.
const clockLag = 20 * time.Millisecond

func email(seat string) string { return seat + "@tenure.invalid" }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
