package session_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const moved, afresh = "working folder is now", "start afresh"

func pair(t *testing.T) (a, b *node, store *broker.Memory) {
	store = newBroker(t)
	return newNode(t, store, "a"), newNode(t, store, "b"), store
}

func TestSessionMovesToAnotherNode(t *testing.T) {
	a, b, _ := pair(t)
	kept := files{
		transcript: "zebra\n", "work/run": "#!/bin/sh", "work/ä b\n\xff/" + strings.Repeat("x", 200): "odd", "work/passwd": "->/etc/passwd",
		"work/.gitignore": "*.log\nnode_modules/\n", "work/.git/x.log": "git's own", "work/sub/.gitignore": "!b.log", "work/sub/b.log": "wanted",
	}
	here := maps.Clone(kept)
	maps.Copy(here, files{"work/a.log": "ignored", "work/sub/node_modules/x": "ignored"})
	s := a.open("1")
	here.write(t, s)
	files{"state/auth.json": "login", "state/logs.sqlite": "log"}.write(t, s)
	must(t, syscall.Mkfifo(filepath.Join(s.Dir(), "pipe"), 0o600))
	s.Began("id-1")
	s.SetTotals(events.Usage{Input: 7})
	s.Commit(t.Context())
	must(t, os.Remove(filepath.Join(s.Dir(), "pipe")))
	s.Close()

	a.finds("2", "id-1", "", here)
	b.finds("2", "id-1", moved, kept)
	s = b.open("2")
	if s.Close(); s.Totals().Input != 7 {
		t.Errorf("totals are %+v", s.Totals())
	}
	for _, other := range []func(*session.Use){
		func(u *session.Use) { u.Scope = "sender:bob" }, func(u *session.Use) { u.Seat = "ops" },
		func(u *session.Use) { u.Name = session.Name("d", "") }, func(u *session.Use) { u.Name = session.Name("", "c") },
	} {
		a.use = b.use
		other(&a.use)
		a.finds("3", "", "", files{})
	}
}

func TestLoginsAreLinkedAndKeysAreNotStored(t *testing.T) {
	a, b, _ := pair(t)
	home := t.TempDir()
	login := filepath.Join(home, ".codex/auth.json")
	must(t, os.MkdirAll(filepath.Dir(login), 0o700))
	must(t, os.WriteFile(login, []byte("login"), 0o600))
	a.site.Env, a.site.Hide = []string{"HOME=" + home, "CODEX_API_KEY=key-of-the-node-123", "MAX_TOKEN=4096"}, secret.Hide("key-of-the-role")
	a.finds("1", "", "", files{"state/auth.json": "->" + login})
	const said = "key-of-the-node-123, key-of-the-role, 4096\n"
	a.turn("1", files{transcript: said})
	a.turn("2", files{transcript: said + "more\n", "work/.env": said, "state/auth.json": "renewed"})
	hidden := secret.Hide("key-of-the-node-123", "key-of-the-role")(said)
	b.finds("3", "id-1", moved, files{transcript: hidden + "more\n", "work/.env": hidden})
}

func TestFailedTurnIsUndone(t *testing.T) {
	a, _, _ := pair(t)
	before := files{transcript: "one\n", "work/.gitignore": "cache", "work/cache/x": "ignored", "work/d/f": "kept"}
	a.turn("1", before)
	s := a.open("2")
	files{transcript: "one\nhalf", "work/.gitignore": "junk", "work/junk": "x", "work/d/.gitignore": "hidden", "work/d/hidden": "x"}.write(t, s)
	must(t, os.Chmod(filepath.Join(s.Dir(), "d/f"), 0o400))
	s.Close()
	a.finds("2", "id-1", moved, before)
}

// The node dies after it has stored the session, and before the completion is recorded.
func TestRerunDoesNotSeeItsOwnHalf(t *testing.T) {
	a, b, _ := pair(t)
	a.turn("1", files{transcript: "one\n"})
	a.turn("2", files{transcript: "one\ntwo\n", "work/two": "x"})
	b.use.Epoch++
	b.finds("2", "id-1", moved, files{transcript: "one\n"})
	b.finds("3", "id-1", moved, files{transcript: "one\n"}) // that run has failed, and later mail goes first
}

func TestFormerHolderStoresNothing(t *testing.T) {
	a, b, _ := pair(t)
	a.turn("1", files{transcript: "one\n"})
	late := a.open("2")
	b.use.Epoch++
	b.turn("2", files{transcript: "one\nb\n"})
	size := b.stored()
	files{transcript: "one\na\n", "work/a": noise(1, 1<<16)}.write(t, late)
	late.Commit(t.Context())
	late.Close()
	if b.stored() != size {
		t.Errorf("the store has grown from %d to %d bytes", size, b.stored())
	}
	s := a.begin("3")
	defer s.Close()
	if err := s.Open(t.Context(), a.site); !errors.Is(err, session.ErrSuperseded) {
		t.Errorf("the former holder opens it with %v", err)
	}
	b.finds("3", "id-1", "", files{transcript: "one\nb\n"})
}

// The successor's whole turn comes before each write of the former holder's commit in turn.
func TestSuccessorWinsAtEveryWrite(t *testing.T) {
	for at, reached := 1, true; reached; at++ {
		a, b, store := pair(t)
		a.turn("1", files{transcript: "one\n"})
		late, writes := a.open("2"), 0
		b.use.Epoch, reached = 2, false
		a.Blobs.Gate = func(_ context.Context, write func() error) error {
			if writes++; writes == at {
				b.turn("2", files{transcript: "one\nb\n"})
				reached = true
			}
			return write()
		}
		files{transcript: "one\na\n"}.write(t, late)
		late.Commit(t.Context())
		late.Close()
		if c := newNode(t, store, "c"); reached {
			c.use.Epoch = 3
			c.finds("3", "id-1", moved, files{transcript: "one\nb\n"})
		} else if at < 3 {
			t.Fatalf("a commit made only %d writes", writes)
		}
	}
}

func TestOnlyChangesAreStored(t *testing.T) {
	a, b, _ := pair(t)
	want := files{transcript: noise(1, 200<<10), "work/big": noise(2, 200<<10)}
	a.turn("0", want)
	whole := a.stored()
	for i := range 105 { // past the point where it is stored whole again
		want[transcript] += "a line\n"
		a.turn(fmt.Sprint(i+1), files{transcript: want[transcript]})
		if grown := a.stored() - whole; i == 9 && grown > 20<<10 {
			t.Errorf("ten lines took %d bytes", grown)
		}
	}
	if a.stored() > whole+20<<10 {
		t.Errorf("old layers stay: %d bytes, and the session has %d", a.stored(), whole)
	}
	b.finds("last", "id-1", moved, want)
}

func TestWhatCannotBeStoredStaysOnItsNode(t *testing.T) {
	for notice, limit := range map[string]func(*node){
		"the limit is 65536":  func(n *node) { n.use.Limit = 1 << 16 },
		"could not be stored": func(n *node) { n.Blobs.Limit = func() int64 { return 1 } },
	} {
		a, b, _ := pair(t)
		a.turn("1", files{transcript: "one\n"})
		limit(a)
		large := files{transcript: "one\ntwo\n", "work/big": noise(1, 1<<17)}
		a.turn("2", large)
		if !strings.Contains(a.log.String(), "session_not_stored") || a.stored() > 1<<14 {
			t.Errorf("%d bytes are stored, and the log says: %s", a.stored(), &a.log)
		}
		if strings.Contains(a.log.String(), a.use.Name+" ") {
			t.Errorf("the log names the conversation: %s", &a.log)
		}
		failed := a.open("3")
		files{transcript: "half"}.write(t, failed)
		failed.Close()
		a.Sweep(t.Context())
		a.finds("3", "id-1", notice, large)
		b.finds("3", "", afresh, files{})
	}
}

func TestSessionIsStoredAgainOnceItFits(t *testing.T) {
	a, b, _ := pair(t)
	a.use.Limit = 1 << 16
	a.turn("1", files{transcript: "one\n", "work/big": noise(1, 1<<17)})
	a.turn("2", files{"work/.gitignore": "big"})
	b.finds("3", "id-1", moved, files{transcript: "one\n", "work/.gitignore": "big"})
}

func TestLocalAgentKeepsOnlyItsFilesElsewhere(t *testing.T) {
	a, b, _ := pair(t)
	a.site.Layout, b.site.Layout = session.OpenCode, session.OpenCode
	all := files{"state/opencode/opencode.db": "zebra", "work/f": "x"}
	a.turn("1", all)
	a.finds("2", "id-1", "", all)
	b.finds("2", "", afresh, files{"work/f": "x"})
	a.site.Layout = session.Claude
	a.finds("2", "", afresh, files{"work/f": "x"})
}

func TestDamagedSessionIsDroppedOnce(t *testing.T) {
	a, b, store := pair(t)
	a.turn("1", files{"work/big": noise(1, 1<<19)})
	stream := store.Stream(events.StreamBlobs)
	chunk, err := stream.Last(t.Context(), "acme.blobs.sessions.dev.*.*.*.*.1")
	must(t, err)
	must(t, stream.Purge(t.Context(), chunk.Subject, chunk.Seq+1))
	b.finds("2", "", afresh, files{})
	b.finds("2", "", afresh, files{}) // until a turn has completed
	b.turn("2", files{transcript: "new"})
	b.finds("3", "id-1", "", files{transcript: "new"})
	if n := strings.Count(b.log.String(), "session_dropped"); n != 1 || b.stored() > 1<<14 {
		t.Errorf("dropped %d times, and %d bytes are stored", n, b.stored())
	}
	must(t, b.Blobs.Put(t.Context(), blob.Group{Kind: blob.Sessions, Seat: "dev", Scope: b.use.Scope, ID: b.use.Name}, "head", []byte(`{"life":"../x"}`)))
	b.finds("3", "", afresh, files{})
}

func TestRestartCountsOnlyIfTheTurnCompletes(t *testing.T) {
	a, _, _ := pair(t)
	all := files{transcript: "one\n", "work/f": "x"}
	a.turn("1", all)
	s := a.open("2")
	must(t, s.Restart("it cannot load it"))
	if got := filesOf(t, s); s.ID() != "" || len(got) != 1 || !strings.Contains(s.Notice(), afresh) {
		t.Errorf("got session %q with %v and notice %q", s.ID(), got, s.Notice())
	}
	s.Close()
	a.finds("2", "id-1", moved, all)
}

func TestARestartKeepsALoginThatWasJustRenewed(t *testing.T) {
	a, _, _ := pair(t)
	a.turn("1", files{transcript: "one\n"})
	s := a.open("2")
	defer s.Close()

	renew(t, s.State()+"/.credentials.json", loginOf("2"))
	must(t, s.Restart("it cannot load it"))
	wantLogin(t, loginOf("2"), s.State()+"/.credentials.json")
}

func TestOpenNamesTheTurnsThatTheAgentKnows(t *testing.T) {
	a, _, _ := pair(t)
	var known []string
	a.use.Continues = func(turns []string) func() string {
		known = turns
		return func() string { return "the recap" }
	}
	a.turn("1", nil)
	s := a.open("2")
	must(t, s.Restart("it cannot load it"))
	if !slices.Equal(known, []string{"turn-1"}) || !strings.Contains(s.Notice(), "the recap") {
		t.Errorf("it knew %q, and is told %q", known, s.Notice())
	}
	s.Began("id-2")
	s.Commit(t.Context())
	s.Close()
	if a.turn("3", nil); !slices.Equal(known, []string{"turn-2"}) {
		t.Errorf("after the restart it knows %q", known)
	}
}

func TestBrokerOutageLosesNothing(t *testing.T) {
	a, b, _ := pair(t)
	a.turn("1", files{transcript: "one\n"})
	s := a.open("2")
	files{transcript: "one\ntwo\n"}.write(t, s)
	a.Blobs.Gate = func(context.Context, func() error) error { return errors.New("no disk") }
	s.Commit(t.Context())
	s.Close()
	s = a.begin("3")
	if err := s.Open(t.Context(), a.site); !errors.Is(err, session.ErrUnreachable) {
		t.Errorf("it opens with %v", err)
	}
	s.Close()
	a.Blobs.Gate = nil
	a.turn("3", nil)
	b.finds("4", "id-1", moved, files{transcript: "one\ntwo\n"})
}

func TestForgettingDropsTheSession(t *testing.T) {
	all := files{transcript: noise(1, 1<<16), "work/.gitignore": "x", "work/x": "zebra"}
	t.Run("noticed by the next turn", func(t *testing.T) {
		a, _, _ := pair(t)
		a.turn("1", all)
		a.turn("2", nil)
		a.use.Forgot = func(turn string) bool { return turn == "turn-1" }
		if a.finds("3", "", afresh, files{}); a.stored() > 1<<12 || len(a.folders()) != 1 {
			t.Errorf("%d bytes and the folders %v stay", a.stored(), a.folders())
		}
	})
	for _, running := range []bool{false, true} {
		a, b, _ := pair(t)
		b.turn("1", all)
		s := a.open("2")
		if !running {
			s.Close()
		}
		must(t, a.Drop(t.Context(), a.use.Seat, a.use.Scope, a.use.Name))
		s.Commit(t.Context())
		s.Close()
		if b.Sweep(t.Context()); a.stored() > 0 || len(a.folders())+len(b.folders()) > 0 {
			t.Errorf("running %v: %d bytes and the folders %v %v stay", running, a.stored(), a.folders(), b.folders())
		}
	}
}

func TestSessionsExpireByTheirLastUse(t *testing.T) {
	a, b, store := pair(t)
	const day = 24 * time.Hour
	work := map[string]bool{}
	expires := func(after time.Duration, want int) {
		t.Helper()
		store.StepClock(after)
		n, err := a.Expire(t.Context(), 30*day, func(context.Context, string) (map[string]bool, error) { return work, nil })
		if n != want || err != nil {
			t.Fatalf("%d expired (%v), want %d", n, err, want)
		}
	}
	a.turn("1", files{"work/old": "never changed"})
	expires(20*day, 0)
	a.turn("2", files{transcript: "new"})
	expires(20*day, 0)
	for _, open := range []string{"2", a.use.Name} {
		work = map[string]bool{open: true}
		expires(40*day, 0)
	}
	b.finds("3", "id-1", moved, files{"work/old": "never changed", transcript: "new"})
	work = nil
	expires(40*day, 1)
	if b.Sweep(t.Context()); a.stored() > 0 || len(b.folders()) > 0 {
		t.Errorf("%d bytes and the folders %v stay", a.stored(), b.folders())
	}
}

func TestSweepRemovesOnlyCopies(t *testing.T) {
	a, b, _ := pair(t)
	has := func(n *node, want int, when string) {
		t.Helper()
		if n.Sweep(t.Context()); len(n.folders()) != want {
			t.Fatalf("%s, the node has the folders %v", when, n.folders())
		}
	}
	idle := func() {
		must(t, os.Chtimes(filepath.Join(b.folders()[0], "group"), time.Time{}, time.Now().Add(-48*time.Hour)))
	}
	a.turn("1", files{transcript: "one"})
	has(a, 1, "after a turn")
	s := b.open("2")
	has(a, 0, "after a move")
	idle()
	has(b, 1, "during a long turn")
	s.Close()
	has(b, 0, "after two days")
	b.use.Limit = 1
	b.turn("2", nil)
	idle()
	has(b, 1, "with the only copy")
}

func TestAnotherUserOwnsWhatIsRestored(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	a, b, _ := pair(t)
	a.turn("1", files{transcript: "one", "work/d/f": "x", "work/l": "->d"})
	b.site.User = &subprocess.User{UID: 65534, GID: 65534}
	s := b.open("2")
	defer s.Close()
	for _, name := range []string{transcript, "state", "state/sessions", "work", "work/d", "work/d/f", "work/l"} {
		if info, err := os.Lstat(filepath.Join(s.Dir(), "..", name)); err != nil || info.Sys().(*syscall.Stat_t).Uid != 65534 {
			t.Errorf("%s is not the user's (%v)", name, err)
		}
	}
	files{"work/of-root": "private"}.write(t, s)
	if s.Commit(t.Context()); !strings.Contains(b.log.String(), "not a regular file of the agent's user") {
		t.Errorf("it read a file of root's; the log says: %s", &b.log)
	}
}

// Turns change files at random, and complete, fail, or lose their completion, on nodes that may lose their disks.
func TestEveryTurnFindsTheLastCompletedOne(t *testing.T) {
	names := []string{transcript, "state/sessions/x", "work/a", "work/a/b", "work/a/b/c", "work/a.b", "work/d"}
	for seed := range uint64(8) {
		r, store, want := rand.New(rand.NewPCG(seed, 1)), newBroker(t), files{}
		nodes := []*node{newNode(t, store, "a"), newNode(t, store, "b")}
		for step, mail := 0, 0; step < 25; step++ {
			n := nodes[r.IntN(2)]
			if n.use.Epoch = uint64(step); r.IntN(8) == 0 {
				must(t, os.RemoveAll(n.site.Root))
			}
			s := n.open(fmt.Sprint(mail))
			now := filesOf(t, s)
			if diff := cmp.Diff(want, now); diff != "" {
				t.Fatalf("seed %d, step %d (-want +got):\n%s", seed, step, diff)
			}
			for range r.IntN(4) {
				name := names[r.IntN(len(names))]
				for _, old := range slices.Sorted(maps.Keys(filesOf(t, s))) {
					if strings.HasPrefix(name+"/", old+"/") {
						must(t, os.Remove(filepath.Join(s.Dir(), "..", old)))
					}
				}
				if contents := []string{now[name] + "more", "", "#!new", "->a", "->.."}; r.IntN(6) > 0 {
					if content := contents[r.IntN(len(contents))]; name[0] == 'w' || !strings.HasPrefix(content, "->") {
						files{name: content}.write(t, s)
					}
				}
			}
			if end := r.IntN(4); end > 0 {
				if s.Commit(t.Context()); end > 1 {
					want, mail = filesOf(t, s), mail+1
				}
			}
			s.Close()
		}
	}
}
