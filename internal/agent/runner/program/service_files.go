package program

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// nameFetchAttachment names the call by which a service reads a file of its turn.
	nameFetchAttachment = "fetch_attachment"
	// maxPiece is how many bytes one such call returns. In base64 they fit a line.
	maxPiece = 512 << 10
)

// withFetchNames returns the request with a name for each file that a service can fetch.
func withFetchNames(r runner.Request) runner.Request {
	named := 0
	return r.EditFiles(func(a *events.Attachment) {
		if a.LeftOut == "" {
			named++
			a.Fetch = strconv.Itoa(named)
		}
	})
}

// How a file is read again while the broker does not answer.
const (
	rereadFor   = 12 * time.Second // outlasts the election of a leader
	rereadAfter = 250 * time.Millisecond
)

// fetchedFiles gives a service the files of one turn, and no others. It holds at most one in memory.
type fetchedFiles struct {
	req   runner.Request
	fence func() error

	current string // the name of the file in data; "" for none
	data    []byte
}

// fetch returns a piece of a file. A *WaitError means that the broker does not answer, and ends the turn.
func (f *fetchedFiles) fetch(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
	if err := f.fence(); err != nil {
		return nil, err
	}

	var want struct {
		Fetch  string `json:"fetch"`
		Offset int    `json:"offset"`
	}
	if json.Unmarshal(args, &want) != nil || want.Fetch == "" || want.Offset < 0 {
		return nil, tool.Refuse(nameFetchAttachment, `write the attachment's "fetch", and an "offset" of 0 or more bytes`)
	}

	leftOut, err := f.load(ctx, want.Fetch)
	if err != nil {
		return nil, err
	}
	if leftOut != "" {
		return json.Marshal(map[string]string{"left_out": leftOut})
	}

	rest := f.data[min(want.Offset, len(f.data)):]
	piece := base64.StdEncoding.EncodeToString(rest[:min(len(rest), maxPiece)])
	more := len(rest) > maxPiece
	if !more {
		f.current, f.data = "", nil
	}

	return json.Marshal(map[string]any{"data": piece, "more": more})
}

// load makes a file the current one, or says why the agent cannot have it. It waits out an election.
func (f *fetchedFiles) load(ctx context.Context, name string) (leftOut string, _ error) {
	if name == f.current {
		return "", nil
	}

	files := f.req.Files()
	i := slices.IndexFunc(files, func(a events.Attachment) bool { return a.Fetch == name })
	if i < 0 {
		return "", tool.Refuse(nameFetchAttachment, "this turn has no such attachment")
	}

	for over := time.Now().Add(rereadFor); ; {
		data, leftOut, err := f.req.ReadFile(ctx, files[i])
		if err == nil && leftOut == "" {
			f.current, f.data = name, data
		}

		wait, waits := errors.AsType[*runner.WaitError](err)
		if !waits {
			return leftOut, err
		}
		if time.Now().After(over) || !retry.Sleep(ctx, rereadAfter) {
			wait.Harmless = false // the service has the turn, and may have acted
			return "", wait
		}
	}
}
