// Package secret reads the secrets of a node, which agents and servers of its seats need. No error has a
// part of a value.
package secret

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// Limits of one secret.
const (
	MaxSize = 64 << 10        // bytes
	maxRead = MaxSize + 1<<10 // with what Get trims
	timeout = 20 * time.Second
)

// Vault has the secrets of a node: a file for each in Dir, or what Command prints. The zero value has none.
type Vault struct {
	Dir     string   // a secret's file has its name, and must be Private
	Command []string // is run with the secret's name as its last argument
}

// Get reads a secret, each time anew. A byte order mark and the line breaks at its end are not part of it, nor
// are other blanks at the end of a file.
func (s Vault) Get(ctx context.Context, name string) (string, error) {
	var value []byte
	var err error
	switch {
	case !company.ValidSecret(name):
		err = errors.New("this is not a secret's name; write 1 to 63 letters, digits, '.', '_' and '-'")
	case s.Dir != "":
		value, err = s.read(name)
	case len(s.Command) > 0:
		value, err = s.run(ctx, name)
	default:
		err = errors.New("this node has no secrets; write secrets.dir or secrets.command into its node file (tenure dev: --secrets-dir)")
	}
	cut := len(value) > maxRead
	value = bytes.TrimRight(bytes.TrimPrefix(value, []byte("\ufeff")), "\r\n")
	if s.Dir != "" && utf8.Valid(value) { // editors and pasting leave them; a command prints what it means
		value = bytes.TrimRightFunc(value, unicode.IsSpace)
	}
	switch {
	case err != nil:
	case cut, len(value) > MaxSize:
		err = fmt.Errorf("it is over %d bytes; store a shorter one", MaxSize)
	case len(value) == 0:
		err = errors.New("it is empty; store its value on this node")
	case bytes.IndexByte(value, 0) >= 0:
		err = errors.New("it has a zero byte, which no program can be given; store it as text, in UTF-8 and not UTF-16")
	default:
		return string(value), nil
	}
	return "", fmt.Errorf("secret %q: %w", name, err)
}

func (s Vault) read(name string) ([]byte, error) {
	path := filepath.Join(s.Dir, name)
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a pipe would wait for who writes into it
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("this node does not have it; write its value into %s", path)
	}
	if err != nil {
		return nil, fmt.Errorf("%w; let the node's user read it", err)
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a file; write the value into a file", path)
	case !Private(info):
		return nil, fmt.Errorf("other users can read or change %s; run chmod 600 on it (in Kubernetes, mount it with defaultMode 0400), and renew the secret if they may have seen it", path)
	}
	return io.ReadAll(io.LimitReader(f, maxRead+1))
}

// run asks the command. What it writes to stderr stays untold, because it may have the value.
func (s Vault) run(ctx context.Context, name string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	args := append(s.Command[1:len(s.Command):len(s.Command)], name)
	cmd := exec.CommandContext(ctx, s.Command[0], args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second // something else may hold its output open
	out := &bounded{over: cancel}
	cmd.Stdout = out
	err := cmd.Run()
	by := strings.Join(append(s.Command[:len(s.Command):len(s.Command)], name), " ")
	switch {
	case len(out.text) > maxRead:
		return out.text, nil // Get refuses it
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, fmt.Errorf("`%s` did not end within %v; run it by hand on this node", by, timeout)
	case err != nil:
		return nil, fmt.Errorf("`%s`: %w; run it by hand on this node", by, err)
	}
	return out.text, nil
}

// bounded keeps the beginning of an output, and ends the program that writes more.
type bounded struct {
	text []byte
	over func()
}

func (b *bounded) Write(p []byte) (int, error) {
	b.text = append(b.text, p[:min(len(p), maxRead+1-len(b.text))]...)
	if len(b.text) > maxRead {
		b.over()
	}
	return len(p), nil
}
