package mirror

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
	ask     io.Writer
	answers *bufio.Reader
	read    map[string]string // by id
	size    int
}

// openObjects starts a git, which runs until stop is called. It ends with the node too, because its input does.
func (g git) openObjects(ctx context.Context) (_ *objects, stop func(), _ error) {
	cmd := exec.CommandContext(ctx, "git", "cat-file", "--batch")
	cmd.Dir = g.dir
	cmd.Env = g.environ()

	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := cmp.Or(inErr, outErr, cmd.Start()); err != nil {
		return nil, nil, err
	}

	return &objects{ask: in, answers: bufio.NewReader(out), read: map[string]string{}}, func() {
		_ = cmd.Process.Kill() // it may be in the middle of an answer
		_ = cmd.Wait()
	}, nil
}

// content must not be called again after it has failed.
func (o *objects) content(id string) (string, error) {
	if content, known := o.read[id]; known {
		return content, nil
	}

	var size int
	_, _ = fmt.Fprintln(o.ask, id) // if git has ended, the answer is missing too
	if _, err := fmt.Fscanln(o.answers, new(string), new(string), &size); err != nil {
		return "", fmt.Errorf("git cat-file cannot read %s: %w", id, err)
	}
	if o.size += size; o.size > maxObjectBytes {
		return "", errTooLarge
	}

	content := make([]byte, size+1) // a newline follows
	_, err := io.ReadFull(o.answers, content)
	o.read[id] = string(content[:size])

	return o.read[id], err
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

		entries = append(entries, entry{name, mode, fmt.Sprintf("%x", rest[:20])})
		content = rest[20:]
	}

	return entries, nil
}
