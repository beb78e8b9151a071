package documents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// Limits of pandoc.
const (
	maxWordMemory = 512 // MiB
	maxWordTime   = time.Minute
)

// wordTemplate puts back the first paragraphs of a document, which pandoc takes for metadata.
const wordTemplate = "<h1>$title$</h1><p>$subtitle$</p>$for(author)$<p>$author$</p>$endfor$<p>$date$</p><div>$abstract$</div>$body$"

// readWord has pandoc turn a Word file into HTML.
func (r *reading) readWord(ctx context.Context, data []byte) error {
	program, err := exec.LookPath("pandoc")
	if err != nil {
		r.miss("Word files need the program pandoc; install it, as with apt install pandoc or brew install pandoc", "")

		return nil //nolint:nilerr // the file is skipped, and keeps its pages
	}

	if err := r.inspectWord(data); err != nil {
		return err
	}

	page, err := runPandoc(ctx, program, data)
	if err != nil {
		return err
	}

	page = strings.ReplaceAll(page, `src="media/`, `src="data:`) // pictures have no address
	r.text, err = r.fromHTML(page, false)

	return err
}

func runPandoc(ctx context.Context, program string, data []byte) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, maxWordTime)
	defer cancel()

	dir, err := os.MkdirTemp("", "tenure-pandoc-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)

	template := filepath.Join(dir, "page.html")
	if err := os.WriteFile(template, []byte(wordTemplate), 0o600); err != nil {
		return "", err
	}

	// These formats make pandoc read no other file or address.
	cmd := exec.CommandContext(ctx, program, "+RTS", fmt.Sprint("-M", maxWordMemory, "m"), "-RTS",
		"--from=docx", "--to=html", "--template="+template, "--wrap=none", "--track-changes=accept", "--quiet")
	cmd.Stdin = bytes.NewReader(data)
	cmd.WaitDelay = time.Second

	// Only this process keeps pandoc's time limit, so pandoc must not outlive it.
	cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{})
	runtime.LockOSThread() // the signal is tied to the thread
	defer runtime.UnlockOSThread()

	out, err := cmd.StdoutPipe()
	if err != nil {
		return "", err
	}
	if err := cmd.Start(); err != nil {
		return "", fmt.Errorf("pandoc did not start: %w", err)
	}

	page, err := io.ReadAll(io.LimitReader(out, maxFile+1))
	if len(page) > maxFile {
		cancel()
	}

	err = errors.Join(err, cmd.Wait())
	switch {
	case len(page) > maxFile:
		return "", errTooMuchText
	case err != nil:
		return "", fmt.Errorf("pandoc could not read it within %v and %d MiB (%w); save it again, or divide it", maxWordTime, maxWordMemory, err)
	}

	return string(page), nil
}
