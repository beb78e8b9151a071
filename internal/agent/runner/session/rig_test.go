package session_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
)

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func newBroker(tb testing.TB) *broker.Memory {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: 45 * time.Second})
	must(tb, err)
	must(tb, broker.CreateStreams(tb.Context(), store, level.Three))
	return store
}

// node runs the attempts of one seat. Tests change use and site between them.
type node struct {
	*session.Manager
	tb   testing.TB
	log  bytes.Buffer
	use  session.Use
	site session.Site
}

func newNode(tb testing.TB, store broker.Store, id string) *node {
	n := &node{tb: tb, use: session.Use{Seat: "dev", Scope: "sender:ann", Name: session.Name("c", ""), Epoch: 1, Limit: 64 << 20}}
	n.Manager = &session.Manager{Blobs: &blob.Store{Broker: store}, Node: id, Seats: tb.TempDir(), Log: slog.New(slog.NewTextHandler(&n.log, nil))}
	n.site = session.Site{Layout: session.Codex, Root: filepath.Join(n.Seats, "dev")}
	return n
}

func (n *node) begin(mail string) *session.Session {
	use := n.use
	use.Turn, use.Mail = "turn-"+mail, []string{mail}
	return n.Begin(use)
}

func (n *node) open(mail string) *session.Session {
	n.tb.Helper()
	s := n.begin(mail)
	must(n.tb, s.Open(n.tb.Context(), n.site))
	return s
}

// turn completes a turn that writes files.
func (n *node) turn(mail string, writes files) {
	n.tb.Helper()
	s := n.open(mail)
	defer s.Close()
	writes.write(n.tb, s)
	s.Began("id-1")
	s.Commit(n.tb.Context())
}

// finds checks what an attempt begins with. notice is a part of what it is told; "" for nothing.
func (n *node) finds(mail, id, notice string, want files) {
	n.tb.Helper()
	s := n.open(mail)
	defer s.Close()
	if diff := cmp.Diff(want, filesOf(n.tb, s)); diff != "" {
		n.tb.Errorf("files (-want +got):\n%s", diff)
	}
	if s.ID() != id || !strings.Contains(s.Notice(), notice) || notice == "" && s.Notice() != "" {
		n.tb.Errorf("got session %q and notice %q, want %q and %q", s.ID(), s.Notice(), id, notice)
	}
}

func (n *node) folders() []string {
	found, _ := filepath.Glob(filepath.Join(n.site.Root, "sessions", "*"))
	return found
}

func (n *node) stored() uint64 {
	info, err := n.Blobs.Broker.Stream(events.StreamBlobs).Info(n.tb.Context())
	must(n.tb, err)
	return info.Bytes
}

// files are below state/ and work/. Content that begins with "->" is a link, and with "#!" executable.
type files map[string]string

// transcript is a file that the layout keeps.
const transcript = "state/sessions/2026/rollout.jsonl"

func (f files) write(tb testing.TB, s *session.Session) {
	tb.Helper()
	for name, content := range f {
		path := filepath.Join(filepath.Dir(s.State()), name)
		must(tb, os.MkdirAll(filepath.Dir(path), 0o700))
		must(tb, os.RemoveAll(path))
		if target, isLink := strings.CutPrefix(content, "->"); isLink {
			must(tb, os.Symlink(target, path))
		} else if strings.HasPrefix(content, "#!") {
			must(tb, os.WriteFile(path, []byte(content), 0o700))
		} else {
			must(tb, os.WriteFile(path, []byte(content), 0o600))
		}
	}
}

func filesOf(tb testing.TB, s *session.Session) files {
	tb.Helper()
	found, folder := files{}, filepath.Dir(s.State())
	for _, dir := range []string{"state", "work"} {
		must(tb, filepath.WalkDir(filepath.Join(folder, dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			name := path[len(folder)+1:]
			if target, err := os.Readlink(path); err == nil {
				found[name] = "->" + target
				return nil
			}
			data, err := os.ReadFile(path)
			if info, _ := d.Info(); bytes.HasPrefix(data, []byte("#!")) != (info.Mode()&0o100 != 0) {
				return fmt.Errorf("%s has mode %v", name, info.Mode())
			}
			found[name] = string(data)
			return err
		}))
	}
	return found
}

// noise does not compress.
func noise(seed byte, size int) string {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(data)
	return "n" + string(data[1:])
}
