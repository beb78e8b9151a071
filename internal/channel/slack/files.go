package slack

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

const (
	maxRedirects    = 3
	maxDownloads    = 4                // messages at a time on a node, each of which has one file in memory
	downloadTimeout = 15 * time.Second // for all files of a message
	attachTimeout   = 25 * time.Second // with waiting and storing
)

// fileHosts get the token. On Enterprise Grid the first redirects to the second, which asks for it again.
var fileHosts = []string{"files.slack.com", "files-origin.slack.com"}

// Why a file is left out, besides the reasons of package attach.
const (
	notInSlack = "it is not stored in Slack"
	notAllowed = "Slack did not let the app read it; the app needs the scope files:read"
	notFetched = "it could not be downloaded from Slack"
)

// FileStore keeps the files of mail; *attach.Store does.
type FileStore interface {
	Add(ctx context.Context, mail *events.Mail, name, mediaType string, r io.Reader) error
}

// attach adds a message's files to its mail. One that Slack does not give is listed as left out, and the sender is
// told. An error means that the mail must not be stored.
func (e *Events) attach(ctx context.Context, role company.Role, m *events.Mail, files []object) error {
	ctx, cancel := context.WithTimeout(ctx, attachTimeout)
	defer cancel()
	listed, err, _ := e.fetching.Do(m.Handle+" "+m.ID, func() (any, error) { return e.fetch(ctx, role.Slack.Token, *m, files) })
	if err != nil {
		return err
	}
	m.Attachments = listed.([]events.Attachment)
	if text := unreadFiles(role.Texts, m.Attachments); text != "" {
		e.refuse(ctx, m, text)
	}
	return nil
}

// toldReasons are those that a sender can do something about. The details of the others are for operators.
var toldReasons = map[string]texts.Key{
	attach.TooLarge: texts.ReasonTooLarge, attach.TooMany: texts.ReasonTooMany, notInSlack: texts.ReasonNotInSlack,
}

// unreadFiles tells a sender why files were left out; "" if none was.
func unreadFiles(words texts.Set, files []events.Attachment) string {
	var reasons []string
	for _, a := range files {
		why := words.Get(cmp.Or(toldReasons[a.LeftOut], texts.ReasonUnavailable))
		if a.LeftOut != "" && !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	return words.Get(texts.FilesUnread, "reasons", strings.Join(reasons, "; "))
}

func (e *Events) fetch(ctx context.Context, tokenName string, m events.Mail, files []object) ([]events.Attachment, error) {
	e.once.Do(func() { e.downloads = semaphore.NewWeighted(maxDownloads) })
	if err := e.downloads.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer e.downloads.Release(1)
	b, noToken := e.API.bot(ctx, tokenName) // only the seat's holder must have it
	downloading, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	for i, f := range files {
		if f.text("file_access") == "check_file_info" && noToken == nil && i < attach.MaxFiles { // from another organization
			var info struct{ File object }
			if b.call(downloading, "files.info", url.Values{"file": {f.text("id")}}, &info) == nil {
				f = info.File
			}
		}
		var data []byte
		var why string
		size, known := f["size"].(float64)
		switch {
		case i >= attach.MaxFiles:
			why = attach.TooMany
		case size > attach.MaxBytes:
			why = attach.TooLarge
		case noToken != nil:
			why = "the node that received it lacks the app's token"
		default:
			data, why = b.download(downloading, f)
		}
		if !known || size < 0 || size > 1<<53 {
			size = -1
		}
		if why != "" {
			attach.LeaveOut(&m, fileName(f), f.text("mimetype"), int64(size), why)
		} else if err := e.Files.Add(ctx, &m, fileName(f), f.text("mimetype"), bytes.NewReader(data)); err != nil {
			return nil, err
		}
	}
	return m.Attachments, nil
}

// trusts reports whether the token may be sent to u. People choose the addresses of external files.
func (w *WebAPI) trusts(u *url.URL) bool {
	api, err := url.Parse(w.base())
	return onFileHost(u) || err == nil && u.User == nil && u.Scheme == api.Scheme && u.Host == api.Host
}

func onFileHost(u *url.URL) bool {
	return u.User == nil && u.Scheme == "https" && slices.Contains(fileHosts, u.Host)
}

// getFile sends a request with the token, and follows a few redirects to Slack's file hosts. It returns any other
// redirect as the answer.
func (b bot) getFile(req *http.Request) (*http.Response, error) {
	authorize := func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+b.token) }
	client := http.Client{Transport: b.api.Transport, CheckRedirect: func(next *http.Request, via []*http.Request) error {
		if len(via) > maxRedirects || !onFileHost(next.URL) {
			return http.ErrUseLastResponse
		}
		authorize(next) // package http removes it when the host changes
		return nil
	}}
	authorize(req)
	return client.Do(req)
}

// download returns a file, or why not.
func (b bot) download(ctx context.Context, f object) (data []byte, why string) {
	address := cmp.Or(f.text("url_private_download"), f.text("url_private"))
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	switch {
	case address == "":
		return nil, notAllowed
	case err != nil || f["is_external"] == true || f.text("mode") == "external" || !b.api.trusts(req.URL):
		return nil, notInSlack
	}
	resp, err := b.getFile(req)
	if err != nil {
		return nil, notFetched
	}
	defer resp.Body.Close()
	data, err = io.ReadAll(io.LimitReader(resp.Body, attach.MaxBytes+1))
	// Without the scope, Slack redirects to its sign-in page, or serves that with 200.
	size, _ := f["size"].(float64)
	signIn := strings.HasPrefix(resp.Header.Get("Content-Type"), "text/html") && len(data) != int(size)
	switch code := resp.StatusCode; {
	case code/100 == 3 || code == http.StatusUnauthorized || code == http.StatusForbidden || code == http.StatusOK && signIn:
		return nil, notAllowed
	case err != nil || code != http.StatusOK:
		return nil, notFetched
	}
	return data, ""
}
