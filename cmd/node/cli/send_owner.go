package cli

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

// A result that is in hand is not given up for one failed check, or for a node that has yet to read it.
const (
	ownerChecks     = 5
	ownerCheckPause = 500 * time.Millisecond
)

// runOwn is run for mail whose id may be another's, since run asks by the id alone. It returns the node's refusal if it is. A
// completion is kept only if the node has confirmed whose it is.
func (w *turnWait) runOwn(ctx context.Context) error {
	if !w.choseID {
		return w.run(ctx)
	}
	check := func() error {
		return w.client.OthersID(ctx, w.handle, w.sent.ID, w.from, w.conversation, w.content, w.follow)
	}
	if err := check(); isRefusal(err) {
		return err
	}

	unseen := w.run(ctx)
	for tries := 1; ; tries++ {
		switch err := check(); {
		case isRefusal(err):
			return err
		case err == nil || w.sent.Completion == nil:
			return unseen
		case tries == ownerChecks || !retry.Sleep(ctx, ownerCheckPause):
			w.sent.Completion = nil
			return err
		}
	}
}

func isRefusal(err error) bool {
	told, ok := errors.AsType[*client.APIError](err)
	return ok && (strings.Contains(told.Message, mailid.InUse) || strings.Contains(told.Message, mailid.OtherData))
}

// storedContent returns the content of a mail as the node stores it, which is without links. It is "" for data that GraphQL
// does not pass on as it is, such as an object that has a key twice.
func storedContent(data json.RawMessage, uploads []client.Upload) string {
	if !data.IsValid() {
		return ""
	}

	var files []events.Attachment
	for _, u := range uploads {
		stored, _ := links.Strip(u.Data)
		files = append(files, events.Attachment{Digest: blob.Digest(stored)})
	}
	stored, _ := links.Strip(data)

	return mailid.ContentOf(stored, files)
}
