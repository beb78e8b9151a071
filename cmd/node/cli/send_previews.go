package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// lastPreviewsFor is how long a reply waits for the previews that it has overtaken.
const lastPreviewsFor = time.Second

// margin begins each line of an agent's, which thus cannot pass for one of ours.
const margin = "│ "

// showPreviews shows the turn while it runs, if stderr is a terminal. ended is closed when there is no more to show.
// The caller must call stop, and say whether the turn has completed.
func (w *turnWait) showPreviews(ctx context.Context, view *turnView) (ended <-chan struct{}, stop func(completed bool)) {
	if view.terminal = display.Terminal(w.stderr) || w.terminal != nil && w.terminal(); !view.terminal {
		return nil, func(bool) {}
	}
	view.say("")
	ctx, cancel := context.WithCancel(ctx)
	done, id := make(chan struct{}), w.sent.ID
	go func() {
		defer close(done)
		_ = w.previews(ctx, id, view.show) // the result does not depend on them
	}()
	return done, func(completed bool) {
		if completed {
			select {
			case <-done:
			case <-time.After(lastPreviewsFor):
			}
		}
		cancel()
		<-done
		view.endLine()
	}
}

// previews follows the turn on the mail that was sent. An id that a person chose may be that of another's mail.
func (w *turnWait) previews(ctx context.Context, id string, show func(name string, data []byte)) error {
	if w.choseID {
		return w.client.OwnPreviews(ctx, w.handle, id, w.from, w.conversation, w.follow, show)
	}

	return w.client.Previews(ctx, w.handle, id, w.follow, show)
}

// turnView writes what happens during a wait. On a terminal its last line is either the agent's text, or says what is
// waited for.
type turnView struct {
	w        io.Writer
	terminal bool
	idle     string // what is waited for unless the node says more

	mu      sync.Mutex
	status  bool // the last line says what is waited for
	writing bool // the last line is the agent's
}

var waitsFor = map[string]string{
	preview.ForPerson: "for a person; `tenure job ls` lists what waits for one",
	preview.ForCap:    "for a budget or a rate limit",
	preview.ForQueue:  "for the seat to begin the turn",
}

// show takes a server-sent event.
func (v *turnView) show(name string, data []byte) {
	var e struct{ Text, Tool, For string }
	if json.Unmarshal(data, &e) != nil {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	switch preview.Kind(name) {
	case preview.Text:
		if !v.writing {
			v.endLine()
			fmt.Fprint(v.w, margin)
		}
		v.writing = true
		fmt.Fprint(v.w, strings.ReplaceAll(harmless(e.Text), "\n", "\n"+margin))
	case preview.Step:
		v.line("→ "+display.Text(e.Tool), v.idle)
	case preview.Reset:
		if v.writing { // a terminal cannot take back what has scrolled away
			v.line("(that text is discarded)", v.idle)
		}
	case preview.Waiting:
		v.line("", cmp.Or(waitsFor[e.For], v.idle))
	}
}

// say writes a message of ours, unless it is empty.
func (v *turnView) say(message string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if message != "" {
		message = "tenure: " + message
	}
	v.line(message, v.idle)
}

// line writes a line, unless it is empty, and then what is waited for.
func (v *turnView) line(text, waiting string) {
	if v.endLine(); text != "" {
		fmt.Fprintln(v.w, text)
	}
	if v.status = v.terminal; v.status {
		fmt.Fprint(v.w, "waiting "+waiting)
	}
}

func (v *turnView) endLine() {
	if v.status {
		fmt.Fprint(v.w, "\r\x1b[K")
	} else if v.writing {
		fmt.Fprintln(v.w)
	}
	v.status, v.writing = false, false
}

// harmless escapes what a terminal would obey or hide, and keeps lines, tabs and the joiners of emoji and scripts.
func harmless(text string) string {
	var b strings.Builder
	for _, r := range strings.ReplaceAll(text, "\r\n", "\n") {
		if unicode.IsGraphic(r) || strings.ContainsRune("\n\t\u200c\u200d", r) {
			b.WriteRune(r)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
	}
	return b.String()
}
