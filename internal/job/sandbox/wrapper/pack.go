package wrapper

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Limits of the work, in bytes.
const (
	MaxBundle = 32 << 20
	maxFile   = 256 << 20 // the holder's git allocates no more
)

// pack writes the bundle of a commit, unless it finds a reason to refuse that.
func (c *collector) pack(commit string) {
	revisions := c.beyondKnown(commit)
	objects := c.reading(revisions).run("rev-list", "--objects", "--stdin") // an id and a path in each line
	if objects == "" {
		c.check(c.plan.create(BundleFile, func(io.Writer) error { return nil }))
		return
	}

	c.findLargest(objects + "\n")
	c.findSecret(objects + "\n")
	if c.refusal() != "" {
		return
	}

	// `git bundle` would need a ref, which a stale lock can block.
	c.check(c.plan.create(BundleFile, func(w io.Writer) error {
		counted := &counter{Writer: w}
		_, err := fmt.Fprintf(counted, "# v2 git bundle\n-%s\n%s HEAD\n\n", c.plan.Start, commit)
		c.packObjects(counted, revisions)
		c.bundleSize = counted.n

		return err
	}))
}

// beyondKnown returns the input for git that stands for these commits, without what the holder has.
func (c *collector) beyondKnown(commits ...string) string {
	return strings.Join(commits, "\n") + "\n^" + strings.Join(c.known, "\n^") + "\n"
}

func (c *collector) packObjects(w io.Writer, revisions string) {
	c.reading(revisions).pipe(w, "pack-objects", "--quiet", "--revs", "--thin", "--delta-base-offset", "--stdout")
}

// findLargest notes the largest of the objects, and returns the size of all.
func (c *collector) findLargest(objects string) (total int) {
	for line := range strings.Lines(c.reading(objects).run("cat-file", "--batch-check=%(objectsize) %(rest)")) {
		digits, path, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		size, err := strconv.Atoi(digits)
		c.check(err)

		total += size
		c.weigh(path, size)
	}

	return total
}

func (c *collector) weigh(path string, size int) {
	if size > c.largestSize {
		c.largestSize = size
		c.largest = path
	}
}

// findSecret searches the new objects, and so messages, authors and the names of files too, and further texts. It catches a
// mistake, such as a stray .env: a command that wants to give a secret away can encode it.
func (c *collector) findSecret(objects string, texts ...string) {
	if len(c.plan.secrets) == 0 {
		return
	}

	s := &searcher{missing: slices.Clone(c.plan.secrets)}
	_, _ = io.WriteString(s, join(texts))
	c.reading(objects).pipe(s, "cat-file", "--batch=%(rest)")
	for _, secret := range s.found {
		c.secret = c.secret || !c.isPublic(secret)
	}
}

// isPublic reports whether the repository has a text already, which then is no secret from its readers.
func (c *collector) isPublic(text string) bool {
	for path := range c.bases[0] {
		if strings.Contains(path, text) {
			return true
		}
	}
	_, found := c.reading(text + "\n").succeeds(slices.Concat([]string{"grep", "--quiet", "--text", "--fixed-strings", "-f", "-"}, c.known, []string{"--"})...)

	return found
}

// A searcher looks for texts in what is written to it.
type searcher struct {
	missing, found []string
	tail           []byte // enough of the end to find a text that is split between writes
}

func (s *searcher) Write(p []byte) (int, error) {
	window := slices.Concat(s.tail, p)
	longest := 0
	s.missing = slices.DeleteFunc(s.missing, func(text string) bool {
		longest = max(longest, len(text))
		found := bytes.Contains(window, []byte(text))
		if found {
			s.found = append(s.found, text)
		}
		return found
	})
	s.tail = window[max(0, len(window)-longest):]

	return len(p), nil
}

// A counter counts the bytes that are written to it.
type counter struct {
	io.Writer
	n int
}

func (c *counter) Write(p []byte) (int, error) {
	c.n += len(p)
	return c.Writer.Write(p)
}
