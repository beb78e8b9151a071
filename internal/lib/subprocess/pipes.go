package subprocess

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
)

// Write hands the program a line. It reports false when ctx ended first. A program that has closed its
// stdin does not count as an error: its exit will tell. Write may be called from several goroutines, also while
// the program is being ended.
func (c *Child) Write(ctx context.Context, line []byte) bool {
	select {
	case c.out <- line:
		return true
	case <-c.writing:
		return true
	case <-ctx.Done():
		return false
	}
}

// write feeds stdin and closes it in the end. After a failed write it only
// drains: half a line must not be continued.
func (c *Child) write() {
	defer close(c.writing)
	defer c.pipes.stdin.Close()
	broken := false
	for {
		select {
		case <-c.hushed:
			c.unread = broken || abandoned(c.pipes.stdin)
			return
		case line := <-c.out:
			if !broken {
				_, err := c.pipes.stdin.Write(c.withWaiting(line))
				broken = err != nil
			}
		}
	}
}

// pipeSize is how much a pipe holds.
const pipeSize = 64 << 10

// withWaiting adds the lines that other goroutines wait to write, so that all take one system call.
func (c *Child) withWaiting(lines []byte) []byte {
	for lines = slices.Clip(lines); len(lines) < pipeSize; {
		select {
		case line := <-c.out:
			lines = append(lines, line...)
		default:
			return lines
		}
	}
	return lines
}

// read splits stdout into lines. It goes on when its lines are not wanted any
// more, so that a program cannot hang in a write while it is being ended.
func (c *Child) read(raw io.Writer) {
	defer close(c.reading)
	if raw == nil {
		c.split()
		raw = io.Discard
	}
	close(c.lines)
	_, _ = io.Copy(raw, c.pipes.stdout)
}

func (c *Child) split() {
	in := bufio.NewReaderSize(c.pipes.stdout, 8<<10)
	for {
		line, err := readLine(in, c.longest, c.skims)
		if err != nil && line == nil {
			return
		}
		if len(line) > c.longest {
			if !c.skims {
				c.tooLong = true
				return
			}
			line = c.cut(line)
		}
		if slices.ContainsFunc(c.hide, func(hide func(string) string) bool { return hide != nil }) {
			line = []byte(c.hide.Replace(string(line)))
		}
		select {
		case c.lines <- line:
		case <-c.quit:
			return
		}
	}
}

// edgeSize is how many bytes Program.Edges keeps at each end of a line.
const edgeSize = 16 << 10

// cut returns what comes in place of a line that is too long.
func (c *Child) cut(line []byte) []byte {
	if !c.edges {
		return []byte(Cut)
	}
	n := min(edgeSize, len(line)/2)

	return slices.Concat([]byte(Cut+"\n"), line[:n], []byte("\n"), line[len(line)-n:])
}

// readLine reads a line, without its end. Of one that is too long it returns the beginning. Only if the next line
// matters does it read the rest, and add the last edgeSize bytes. At the end of the stream, the line is nil if there is none.
func readLine(in *bufio.Reader, longest int, next bool) ([]byte, error) {
	var line []byte
	for {
		chunk, err := in.ReadSlice('\n')
		if !next && len(line) > longest+len("\r\n") {
			return line, nil
		}
		if line = append(line, chunk...); len(line) > longest+2*edgeSize {
			line = append(line[:longest], line[len(line)-edgeSize:]...)
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			if err == nil {
				line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
			}
			return line, err
		}
	}
}
