package session

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	// loanEvery is how long a renewed login may be unknown to the others that use it.
	loanEvery = 100 * time.Millisecond
	maxLogin  = 1 << 20
)

// A Loan lets an isolated agent renew the user's login, although it cannot change the login's folder.
//
// Agents make locks beside their login, and replace it by renaming. Through a link, Claude Code would never renew, and
// Codex would spend the refresh token and then fail to save the new one. So the agent gets a copy in its state folder.
// A renewal makes the old tokens worthless, so the newer ones go to the other side at once, in both directions.
type Loan struct {
	Logins map[string]string // the user's files, without links, by their names in State
	State  string
	User   *subprocess.User

	given map[string][]byte // what each copy had when both sides last agreed
}

// Lend returns the loan for the state folder of an agent with that environment, and the variables to add to its others.
// allowed returns a login's path without links, or "" if the agent may not have it. A login without tokens that expire
// stays a link.
func (l Layout) Lend(state string, env []string, user *subprocess.User, allowed func(path string) string) (_ Loan, vars []string) {
	loan := Loan{Logins: map[string]string{}, State: state, User: user}
	for name, path := range l.links(env) {
		if !slices.Contains(l.Renews, name) {
			continue
		}

		path = allowed(path)
		if login, err := readLogin(path); err == nil && renewable(login, tokensDepth) {
			loan.Logins[name] = path
		}
	}
	if l.Login != "" && len(loan.Logins) > 0 {
		vars = []string{l.Login + "=" + state}
	}

	return loan, vars
}

// Watch makes the copies, and keeps both sides the newest until stop is called. Call it before the agent starts, and stop
// once that has ended. stop removes the copies, and returns an error if newer tokens may be lost with them.
func (l Loan) Watch() (stop func() error, _ error) {
	if len(l.Logins) == 0 {
		return func() error { return nil }, nil
	}

	root, err := os.OpenRoot(l.State)
	if err != nil {
		return nil, err
	}

	state := tree{root: root, user: l.User}
	l.given = map[string][]byte{}
	if err := l.exchange(state); err != nil {
		return nil, errors.Join(err, root.Close())
	}

	done := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		for tick := time.Tick(loanEvery); ; {
			select {
			case <-tick:
				_ = l.exchange(state) // the last exchange reports what persists
			case <-done:
				return
			}
		}
	})

	return func() error {
		close(done)
		watching.Wait()
		err := l.exchange(state)
		for name := range l.Logins {
			_ = root.Remove(name) // else it goes with the folder
		}

		if err = errors.Join(err, root.Close()); err != nil {
			return fmt.Errorf("a renewed login may be lost; if so, log in again: %w", err)
		}

		return nil
	}, nil
}

func (l Loan) exchange(state tree) (err error) {
	for name, path := range l.Logins {
		err = errors.Join(err, l.exchangeOne(state, name, path))
	}

	return err
}

// exchangeOne gives the copy and the user's login those tokens of the other that are newer. A copy that the agent has not
// changed follows the user's login, whose new tokens may expire sooner than the old ones.
func (l Loan) exchangeOne(state tree, name, path string) error {
	users, err := readLogin(path)
	if errors.Is(err, os.ErrNotExist) { // the user has logged out
		return nil
	} else if err != nil {
		return err
	}

	lent, err := state.readFile(name, maxLogin) // fails while it is the link
	if err == nil && !bytes.Equal(lent, l.given[name]) {
		if newest, changed := renewed(users, lent, tokensDepth); changed {
			return l.agreed(name, lent, writeLogin(path, newest))
		}
		if _, outdated := renewed(lent, users, tokensDepth); !outdated {
			return nil
		}
	}
	if bytes.Equal(lent, users) || !json.Valid(users) { // somebody may be writing it
		return nil
	}

	return l.agreed(name, users, state.replace(name, users))
}

// agreed notes what a copy has, unless the write that was to make both sides agree has failed.
func (l Loan) agreed(name string, lent []byte, err error) error {
	if err == nil {
		l.given[name] = lent
	}

	return err
}

// replace puts a file in place, so that nobody reads half of it.
func (t tree) replace(name string, data []byte) error {
	next := name + ".next"
	_ = t.root.Remove(next) // else the next call fails
	f, err := t.root.OpenFile(next, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, err = f.Write(data)
	if err := errors.Join(err, f.Close(), t.own(next)); err != nil {
		return err
	}

	return t.root.Rename(next, name)
}

// openLogin follows no link: a role with `user` has its login in a folder where its programs can put one.
func openLogin(path string, flag int) (*os.File, error) {
	f, err := os.OpenFile(path, flag|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}

	opened, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", f.Fd()))
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() || opened != path {
		return nil, errors.Join(fmt.Errorf("%s was replaced", path), f.Close())
	}

	return f, nil
}

func readLogin(path string) ([]byte, error) {
	f, err := openLogin(path, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	return io.ReadAll(io.LimitReader(f, maxLogin))
}

// writeLogin overwrites a login with one write, so that a crash leaves it whole. The file keeps its owner, its mode and its mounts.
func writeLogin(path string, login []byte) error {
	f, err := openLogin(path, os.O_WRONLY)
	if err != nil {
		return err
	}

	info, err := f.Stat()
	if err == nil {
		_, err = fmt.Fprintf(f, "%s%*s", login, max(0, int(info.Size())-len(login)), "")
	}

	return errors.Join(err, f.Sync(), f.Close())
}
