package email

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const (
	commandTimeout = time.Minute
	bulkTimeout    = 5 * time.Minute // of a whole message, or a list of all
	idleInterval   = 2 * time.Minute // short, since firewalls drop silent connections
	pollInterval   = 10 * time.Second
)

// A folder is a connection to the folder of an account. It only reads that folder, and sets no flag there.
type folder struct {
	client  *imapclient.Client
	name    string
	changed chan struct{}
	hangUp  context.CancelFunc
}

// open logs in. The caller must close the folder.
func (a Access) open(ctx context.Context, account *company.EmailAccount) (*folder, error) {
	f := &folder{name: account.Folder, changed: make(chan struct{}, 1)}
	ctx, f.hangUp = context.WithCancel(ctx)
	options := &imapclient.Options{UnilateralDataHandler: &imapclient.UnilateralDataHandler{Mailbox: f.notice}}
	err := f.within(commandTimeout, func() error {
		login, err := a.credentials(ctx, account)
		if err != nil {
			return err
		}
		conn, startTLS, err := a.connect(ctx, account.IMAP)
		if err != nil {
			return err
		}
		if options.TLSConfig = startTLS; startTLS == nil {
			f.client = imapclient.New(conn, options)
		} else if f.client, err = imapclient.NewStartTLS(conn, options); err != nil {
			return fmt.Errorf("encrypt the connection to %s: %w", account.IMAP.Addr, err)
		}
		if err := f.client.WaitGreeting(); err != nil {
			return fmt.Errorf("connect to %s: %w", account.IMAP.Addr, err)
		}
		f.client.Caps() // after STARTTLS the client asks in the background, which must not wait behind IDLE
		if login.bearer != nil {
			err = login.bearer.login(f.client.Authenticate)
		} else {
			err = f.client.Login(account.User, login.password).Wait()
		}
		if err != nil {
			return fmt.Errorf("log in to %s as %s: %w", account.IMAP.Addr, account.User, err)
		}
		return nil
	})
	if err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

func (f *folder) close() {
	if f.hangUp(); f.client != nil {
		<-f.client.Closed()
	}
}

func (f *folder) notice(data *imapclient.UnilateralDataMailbox) {
	if data.NumMessages == nil {
		return
	}
	select {
	case f.changed <- struct{}{}:
	default:
	}
}

// within hangs up if do takes too long. The client would wait for ever for a response to begin.
func (f *folder) within(limit time.Duration, do func() error) error {
	timer := time.AfterFunc(limit, f.hangUp)
	err := do()
	if !timer.Stop() {
		return errors.Join(fmt.Errorf("the server did not respond within %v", limit), err)
	}
	return err
}

// examine returns the folder's present state. Later changes end the next wait.
func (f *folder) examine() (state *imap.SelectData, err error) {
	select {
	case <-f.changed:
	default:
	}
	err = f.within(commandTimeout, func() error {
		state, err = f.client.Select(f.name, &imap.SelectOptions{ReadOnly: true}).Wait()
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open the folder %s: %w", f.name, err)
	}
	return state, nil
}

// list returns the messages after a UID, in order. Unless it is dated, the server need not open any.
func (f *folder) list(state *imap.SelectData, after uint32, dated bool) (found []listed, _ error) {
	if state.NumMessages == 0 || state.UIDNext != 0 && uint32(state.UIDNext)-1 <= after {
		return nil, nil
	}
	err := f.within(bulkTimeout, func() error {
		cmd := f.client.Fetch(imap.UIDSet{{Start: imap.UID(after) + 1}}, &imap.FetchOptions{InternalDate: dated})
		for next := cmd.Next(); next != nil; next = cmd.Next() {
			// The range n:* has the last message even if that is below n.
			if m, err := next.Collect(); err == nil && uint32(m.UID) > after {
				found = append(found, listed{uint32(m.UID), dateOf(m)})
			}
		}
		return cmd.Close()
	})
	if err != nil {
		return nil, fmt.Errorf("list the messages: %w", err)
	}
	slices.SortFunc(found, func(a, b listed) int { return cmp.Compare(a.uid, b.uid) })
	return found, nil
}

func dateOf(m *imapclient.FetchMessageBuffer) int64 {
	if m.InternalDate.IsZero() {
		return time.Now().Unix()
	}
	return m.InternalDate.Unix()
}

// A fetched message has its first bytes, and the size that the server states, which some only estimate.
type fetched struct {
	listed
	size int64
	raw  []byte
}

// errGone says that a message has been deleted or moved.
var errGone = errors.New("the message is gone")

// fetch returns up to limit bytes of a message.
func (f *folder) fetch(uid uint32, limit int64, timeout time.Duration) (fetched, error) {
	var got []*imapclient.FetchMessageBuffer
	err := f.within(timeout, func() (err error) {
		section := &imap.FetchItemBodySection{Peek: true, Partial: &imap.SectionPartial{Size: limit}}
		options := &imap.FetchOptions{InternalDate: true, RFC822Size: true, BodySection: []*imap.FetchItemBodySection{section}}
		got, err = f.client.Fetch(imap.UIDSetNum(imap.UID(uid)), options).Collect()
		return err
	})
	switch {
	case err != nil:
		return fetched{}, err
	case len(got) == 0:
		return fetched{}, errGone
	case len(got[0].BodySection) == 0 || len(got[0].BodySection[0].Bytes) == 0 && got[0].RFC822Size > 0:
		return fetched{}, errors.New("the server sent no content")
	}
	return fetched{listed{uid, dateOf(got[0])}, got[0].RFC822Size, got[0].BodySection[0].Bytes}, nil
}

// wait returns when the folder may have changed, or the connection has ended.
func (f *folder) wait() error {
	if caps := f.client.Caps(); !caps.Has(imap.CapIdle) {
		f.pause(pollInterval)
		return nil
	}
	return f.within(idleInterval+commandTimeout, func() error {
		idle, err := f.client.Idle()
		if _, refused := errors.AsType[*imap.Error](err); refused {
			f.pause(pollInterval)
			return nil
		} else if err != nil {
			return err
		}
		f.pause(idleInterval)
		if err := idle.Close(); err != nil {
			return err
		}
		return idle.Wait()
	})
}

func (f *folder) pause(limit time.Duration) {
	select {
	case <-f.changed:
	case <-f.client.Closed():
	case <-time.After(limit):
	}
}
