package commands

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/requester"
)

// requesterTimeout bounds the reads on which a mail's requester depends.
const requesterTimeout = 10 * time.Second

// ProveRequesters gives the shell the fleet's key, with which it proves and checks the users that mail names. A shell without
// it is no node's: its mail has no user. It must be called before the shell is used.
func (s *Shell) ProveRequesters(key func(context.Context) ([]byte, error)) { s.requesterKey = &key }

// writeRequester adds r to encoded mail. If the key cannot be read it fails, since the mail would lose its user.
func (s *Shell) writeRequester(ctx context.Context, w events.Write, r events.Requester) error {
	if r == (events.Requester{}) {
		return nil
	}
	requester.Write(w.Header, r)
	if r.User == "" || s.requesterKey == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requesterTimeout)
	defer cancel()
	key, err := (*s.requesterKey)(ctx)
	if err != nil {
		return keyUnread(err)
	}
	w.Header.Set(requester.HeaderProof, requester.Proof(key, w.Subject, w.Header, w.Data))
	return nil
}

// keyUnread does not wrap err: if the outcome of creating the key is unknown, the mail was still certainly not sent.
func keyUnread(err error) error {
	return fmt.Errorf("%w: read the key that proves requesters: %s", events.ErrUnavailable, err.Error())
}

// Requester returns who asked for the work on a mail, which was decoded from msg. unproved says that the mail names a user
// without a valid proof, and r then has none. After an error the requester is not known, so the mail must wait.
func (s *Shell) Requester(ctx context.Context, msg events.Message, m events.Mail) (r events.Requester, unproved bool, _ error) {
	claimed, found := requester.Claimed(msg.Header)
	if !found {
		return requester.Of(m, msg.Header), false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, requesterTimeout)
	defer cancel()
	r = requester.Unverified(claimed)
	if claimed.User == "" || msg.Header.Get(requester.HeaderProof) == "" || s.requesterKey == nil {
		return r, claimed.User != "", nil
	}
	key, err := (*s.requesterKey)(ctx)
	switch {
	case err != nil:
		return events.Requester{}, false, keyUnread(err)
	case !requester.Proved(key, msg):
		return r, true, nil
	}
	return claimed, false, nil
}
