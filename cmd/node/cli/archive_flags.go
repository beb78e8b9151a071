package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// maxUnreadShown bounds the warnings, since every file of a chapter may have been renamed.
const maxUnreadShown = 50

// archiveFlags let a command read an archive, for which it needs no node.
type archiveFlags struct {
	location, keyFile string
	chapter           string
	s3                objectstore.S3

	dependent []string // names of the flags that mean nothing without --archive
}

// addLocation is add for a command that has the --s3 flags of a node. Such a command sets f.s3 itself.
func (f *archiveFlags) addLocation(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.location, "archive", "", "read the archive in this `store`: a folder, or s3://BUCKET/PREFIX")
	cmd.Flags().StringVar(&f.keyFile, "key", "", "`file` with the archive's public keys that you trust, one per line")
	f.dependent = append(f.dependent, "key")
}

func (f *archiveFlags) add(cmd *cobra.Command) {
	f.addLocation(cmd)
	cmd.Flags().StringVar(&f.s3.URL, "s3-url", "", "`address` of the service that has the archive's bucket")
	cmd.Flags().StringVar(&f.s3.Region, "s3-region", "", "the bucket's `region`")
	cmd.Flags().StringVar(&f.s3.CredentialsFile, "s3-credentials-file", "", "`file` with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
	f.dependent = append(f.dependent, "s3-url", "s3-region", "s3-credentials-file")
}

func (f *archiveFlags) addChapter(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.chapter, "chapter", "", "read only the archive's chapter with this `name`")
	f.dependent = append(f.dependent, "chapter")
}

func (f *archiveFlags) given() bool { return f.location != "" }

// check refuses flags with which the command would ask a node, although its caller meant an archive.
func (f *archiveFlags) check(cmd *cobra.Command) error {
	changed := cmd.Flags().Changed
	switch {
	case changed("archive") && !f.given():
		return exitcode.Usagef("--archive is empty; name a folder, or s3://BUCKET/PREFIX")
	case changed("chapter") && f.chapter == "":
		return exitcode.Usagef("--chapter is empty; `tenure audit --archive` lists the chapters")
	case f.given() && f.keyFile == "":
		return exitcode.Usagef("--archive needs --key, the file with the public keys that you trust, such as archive.key.pub")
	}
	for _, name := range f.dependent {
		if changed(name) && !f.given() {
			return exitcode.Usagef("--%s needs --archive", name)
		}
	}

	return nil
}

// openCounting is open for a restore. That cannot be undone, so what the reader passes over counts as damage.
func (f *archiveFlags) openCounting(cmd *cobra.Command, report func(int64)) (*archive.Reader, error) {
	r, err := f.open(cmd, report)
	if err != nil {
		return nil, err
	}
	return r.Strict(), nil
}

// open opens the archive, and reports the progress of reading it.
func (f *archiveFlags) open(cmd *cobra.Command, report func(int64)) (*archive.Reader, error) {
	if err := f.check(cmd); err != nil {
		return nil, err
	}
	trusted, err := archive.LoadTrusted(f.keyFile)
	if err != nil {
		return nil, fmt.Errorf("--key: %w", err)
	}
	store, err := objectstore.New(f.location, f.s3)
	if err != nil {
		return nil, fmt.Errorf("--archive: %w", err)
	}
	return archive.Open(cmd.Context(), &countedStore{Store: store, report: report}, trusted)
}

// readArchive opens the archive for read, shows its progress, and warns of what was not read.
func readArchive[T any](cmd *cobra.Command, f *archiveFlags, read func(*archive.Reader) (T, error)) (result T, err error) {
	report, done := progress(cmd.ErrOrStderr(), "archive", "listing its segments")
	var unread []archive.Unread
	r, err := f.open(cmd, report)
	if err == nil {
		unread = r.Unread()
		result, err = read(r)
	} else if empty, ok := errors.AsType[*archive.EmptyError](err); ok {
		unread = empty.Unread
		err = archive.ErrEmpty
	}
	done()

	for _, u := range unread[:min(len(unread), maxUnreadShown)] {
		warn(cmd, u.String())
	}
	if len(unread) > maxUnreadShown {
		warn(cmd, fmt.Sprintf("and %d more that were not read", len(unread)-maxUnreadShown))
	}

	return result, err
}

// countedStore reports the sum of all bytes read, whenever an object is closed.
type countedStore struct {
	objectstore.Store
	mu     sync.Mutex
	total  int64
	report func(total int64)
}

func (s *countedStore) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	r, err := s.Store.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	return &countedObject{ReadCloser: r, store: s}, nil
}

type countedObject struct {
	io.ReadCloser
	store *countedStore
	size  int64
}

func (o *countedObject) Read(p []byte) (int, error) {
	n, err := o.ReadCloser.Read(p)
	o.size += int64(n)
	return n, err
}

func (o *countedObject) Close() error {
	o.store.mu.Lock()
	defer o.store.mu.Unlock()
	o.store.total += o.size
	o.store.report(o.store.total)
	return o.ReadCloser.Close()
}
