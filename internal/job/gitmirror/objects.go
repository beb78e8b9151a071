package gitmirror

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
)

const maxObjectBytes = 32 << 20 // of all folders and links that one check reads; a file takes about 40 in its folder

var errTooLarge = errors.New("it leads to too many files, folders or links")

// objects reads folders and links through one git, each once. git.run would take a process for each, and trim it.
type objects struct {
	cmd     *exec.Cmd
	explain func(error) error
	ask     io.Writer
	answers *bufio.Reader
	read    map[string]string // by id
	size    int
}

// openObjects starts a git, which runs until stop is called.
func (g git) openObjects(ctx context.Context) (*objects, error) {
	cmd, explain := g.command(ctx, "cat-file", "--batch")
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := cmp.Or(inErr, outErr); err != nil {
		return nil, err
	}

	return &objects{cmd: cmd, explain: explain, ask: in, answers: bufio.NewReader(out), read: map[string]string{}}, cmd.Start()
}

func (o *objects) stop() {
	_ = o.cmd.Process.Kill() // it may be in the middle of an answer
	_ = o.cmd.Wait()
}

// content must not be called again after it has failed.
func (o *objects) content(id string) (string, error) {
	if content, known := o.read[id]; known {
		return content, nil
	}

	var size int
	_, _ = fmt.Fprintln(o.ask, id) // if git has ended, the answer is missing too
	_, err := fmt.Fscanln(o.answers, new(string), new(string), &size)
	o.size += size
	if o.size > maxObjectBytes {
		return "", errTooLarge
	}

	content := make([]byte, size+1) // a newline follows
	if err == nil {
		_, err = io.ReadFull(o.answers, content)
	}
	if err != nil {
		o.stop()
		return "", o.explain(fmt.Errorf("cannot read %s: %w", id, err))
	}
	o.read[id] = string(content[:size])

	return o.read[id], nil
}

// parseTree reads git's format of a folder: for each entry "MODE NAME", a zero byte, and the 20 bytes of its id.
func parseTree(content string) (entries []entry, _ error) {
	for content != "" {
		head, rest, _ := strings.Cut(content, "\x00")
		octal, name, _ := strings.Cut(head, " ")
		mode, err := strconv.ParseUint(octal, 8, 32)
		if err != nil || len(rest) < 20 {
			return nil, errors.New("a folder in the repository is malformed")
		}

		entries = append(entries, entry{path: name, mode: mode, id: fmt.Sprintf("%x", rest[:20])})
		content = rest[20:]
	}

	return entries, nil
}
