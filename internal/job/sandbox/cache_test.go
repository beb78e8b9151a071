package sandbox_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// overfill makes the cache of a launch from cached too large, with a read-only folder such as the go command makes.
const overfill = `mkdir "$GOMODCACHE"; head -c 1000001 /dev/zero >"$GOMODCACHE/large"; chmod 555 "$GOMODCACHE"; `

func cached(script string) sandbox.Ref {
	ref := shell(script)
	ref.Spec.Cache = 1e6

	return ref
}

// output runs a launch, which must succeed.
func output(t testing.TB, n node, ref sandbox.Ref) string {
	t.Helper()
	start(t, n, ref, sandbox.Input{})

	s := pollUntil(t, n, ref, ended)
	if s.State != sandbox.Exited || s.ExitCode != 0 {
		t.Fatalf("got %+v", s)
	}

	return strings.TrimSpace(s.Stdout)
}

func isGone(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, os.ErrNotExist)
}

func TestCacheIsKeptForOneRole(t *testing.T) {
	for name, c := range map[string]struct {
		unavailable     error
		user, otherUser string
		confine, strict bool
	}{
		"plain":            {},
		"user":             {unavailable: subprocess.CanSwitch(), user: "54321", otherUser: "54322"},
		"bwrap":            {unavailable: subprocess.CanUseBubblewrap(), confine: true},
		"strict":           {unavailable: subprocess.CanUseBubblewrap(), confine: true, strict: true},
		"user and confine": {unavailable: errors.Join(subprocess.CanSwitch(), subprocess.CanUseBubblewrap()), user: "54321", otherUser: "54321", confine: true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.unavailable != nil {
				t.Skip(c.unavailable)
			}

			home := isolationtest.Dir(t)
			t.Setenv("HOME", home)
			launch := func(script string) sandbox.Ref {
				ref := cached(script)
				ref.Spec.User = c.user
				ref.Spec.Confine = c.confine
				ref.Spec.Strict = c.strict

				return ref
			}

			first := startNode(t, home+"/data", true)
			cache := output(t, first, launch(`echo kept >"$JOB_CACHE/file"; test -O "$JOB_CACHE" && echo "$JOB_CACHE"; chmod 500 "$JOB_CACHE"`))
			first.exit()

			n := startNode(t, home+"/data", true)
			if got := output(t, n, launch(`test -w "$JOB_CACHE" && cat "$JOB_CACHE/file"; chmod 777 "$JOB_CACHE"`)); got != "kept" {
				t.Errorf("after a restart: got %q", got)
			}

			other := launch(`ls -A "$JOB_CACHE"; cat ` + cache + `/file; touch ` + cache + `/new; true`)
			other.Seat = "other"
			other.Spec.User = c.otherUser
			if name == "plain" { // nothing protects it
				other.Spec.Command[2] = `ls -A "$JOB_CACHE"`
			}
			if got := output(t, n, other); got != "" || !isGone(cache+"/new") {
				t.Errorf("another role has reached the cache, and read %q", got)
			}
		})
	}
}

func TestCacheIsNotInheritedByAnotherRepository(t *testing.T) {
	r := newCheckoutRig(t)
	launch := func(url string) sandbox.Ref {
		ref := cached(`ls "$JOB_CACHE"; touch "$JOB_CACHE/file"`)
		ref.Spec.Confine = true
		ref.Spec.Network = &events.NetworkSpec{}
		ref.Spec.Env = nil
		ref.Spec.Repository = &events.RepositorySpec{URL: url, API: r.repo.API, Token: r.repo.Token}
		start(t, r.node, ref, sandbox.Input{Push: events.JobPush{Start: r.push.Start}})

		return ref
	}

	for i, name := range []string{"shop", "other", "shop"} {
		s := pollUntil(t, r.node, launch(strings.TrimSuffix(r.repo.URL, "shop")+name), ended)
		if s.ExitCode != 0 || strings.Contains(s.Stdout, "file") != (i == 2) {
			t.Errorf("launch %d, in %s: got %+v", i, name, s)
		}
	}
}

func TestCacheIsNotInheritedByAnotherUser(t *testing.T) {
	if err := subprocess.CanSwitch(); err != nil {
		t.Skip(err)
	}

	n := startNode(t, isolationtest.Dir(t)+"/data", true)
	for _, user := range []string{"", "54321", "54322"} {
		ref := cached(`ls "$JOB_CACHE"; touch "$JOB_CACHE/file"`)
		ref.Spec.User = user
		if got := output(t, n, ref); got != "" {
			t.Errorf("user %q finds %q", user, got)
		}
	}

	if roles, _ := os.ReadDir(n.CacheDir); len(roles) != 3 { // else one user's launches would keep the others' files from expiring
		t.Errorf("got the folders %v", roles)
	}
}

func TestCacheVariablesYieldOnlyToTheRole(t *testing.T) {
	for _, name := range []string{"JOB_CACHE", "GOCACHE", "NPM_CONFIG_CACHE"} {
		t.Setenv(name, "node")
	}
	for _, name := range []string{"npm_config_cache", "GOMODCACHE", "PIP_CACHE_DIR", "UV_CACHE_DIR", "CARGO_HOME"} {
		t.Setenv(name, "")
	}
	n := startNode(t, t.TempDir(), true)

	for want, own := range map[string]map[string]string{
		"/go-build /go-mod /npm /pip /uv /cargo": nil,
		"own /go-mod own /pip /uv":               {"GOCACHE": "own", "NPM_CONFIG_CACHE": "own", "CARGO_HOME": ""},
	} {
		ref := cached(`echo $GOCACHE $GOMODCACHE $npm_config_cache $NPM_CONFIG_CACHE $PIP_CACHE_DIR $UV_CACHE_DIR $CARGO_HOME | sed "s|$JOB_CACHE||g"`)
		ref.Spec.Env = own
		if got := output(t, n, ref); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	if got := output(t, n, shell("echo $JOB_CACHE $GOCACHE $NPM_CONFIG_CACHE")); got != "node node node" {
		t.Errorf("without a cache: got %q", got)
	}
}

func TestFullCacheStaysForRunningLaunches(t *testing.T) {
	dir := t.TempDir()
	outside := t.TempDir()
	isolationtest.Write(t, outside, map[string]string{"folder/file": "outside"})
	first := startNode(t, dir, true)

	running := cached(`echo mine >"$JOB_CACHE/file"; echo "$JOB_CACHE" >&2; until test -e ` + outside + `/go; do sleep 0.02; done; cat "$JOB_CACHE/file"`)
	start(t, first, running, sandbox.Input{})
	old := strings.TrimSpace(pollUntil(t, first, running, logged).Stderr)
	first.exit()

	n := startNode(t, dir, true)
	if got := output(t, n, cached(overfill+`ln -s `+outside+`/folder "$JOB_CACHE/link"; cat "$JOB_CACHE/file"`)); got != "mine" {
		t.Errorf("beside a running launch: got %q", got)
	}
	eventually(t, "the end of the full cache", func() bool { return isGone(filepath.Join(old, "../../current")) })

	sandbox.SweepCaches(n.Local, t.Context())
	if got := output(t, n, cached(`ls "$JOB_CACHE"; echo new >"$JOB_CACHE/file"`)); got != "" {
		t.Errorf("a new launch finds %q", got)
	}

	isolationtest.Write(t, outside, map[string]string{"go": ""})
	if s := pollUntil(t, n, running, ended); s.Stdout != "mine\n" {
		t.Errorf("the running launch: %+v", s)
	}
	eventually(t, "the removal of the full cache", func() bool { return isGone(filepath.Dir(old)) })

	if got := output(t, n, cached(`cat "$JOB_CACHE/file" `+outside+`/folder/file`)); got != "new\noutside" {
		t.Errorf("afterwards: got %q", got)
	}
}

func TestCacheGoesAfterSevenDaysWithoutUse(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, dir, true)
	n.exit()

	const week = 7 * 24 * time.Hour
	ref := cached(`touch "$JOB_CACHE/file"; echo "$JOB_CACHE"`)
	cache := output(t, n, ref)
	age := func(d time.Duration) {
		if err := os.Chtimes(filepath.Dir(cache), time.Time{}, time.Now().Add(-d)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string) {
		sandbox.SweepCaches(n.Local, t.Context())
		if isGone(cache + "/file") {
			t.Fatal("the cache is gone", when)
		}
	}

	age(week - time.Hour)
	check("before its time")

	long := cached(`echo started >&2; sleep 600`)
	start(t, n, long, sandbox.Input{})
	pollUntil(t, n, long, logged)
	age(week + time.Hour)
	check("during a launch")
	stop(t, n, long)
	check("after a long launch")

	age(week + time.Hour)
	next := startNode(t, dir, true)
	eventually(t, "the sweep", func() bool { return isGone(filepath.Dir(cache)) })
	eventually(t, "the removal of the role's folder", func() bool {
		sandbox.SweepCaches(next.Local, t.Context())
		return isGone(filepath.Join(cache, "../.."))
	})
}

func TestCacheThatCannotBeMadeFailsTheLaunch(t *testing.T) {
	n := startNode(t, t.TempDir(), true)
	outside := isolationtest.Dir(t)
	refused := func(want string) {
		t.Helper()
		err := n.Start(t.Context(), cached("true"), sandbox.Input{})
		if _, is := errors.AsType[*sandbox.StartError](err); !is || !strings.Contains(err.Error(), "cache cannot be made") || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}

	cache := output(t, n, cached(`rmdir "$JOB_CACHE"; ln -s `+outside+` "$JOB_CACHE"; echo "$JOB_CACHE"`))
	refused(cache + " is not a folder")
	if info, err := os.Stat(outside); err != nil || info.Mode().Perm() != 0o755 {
		t.Errorf("the link's target has changed: %v, %v", info, err)
	}

	os.RemoveAll(filepath.Dir(cache)) // as an operator might
	output(t, n, cached(`touch "$JOB_CACHE/file"`))

	os.RemoveAll(n.CacheDir)
	os.WriteFile(n.CacheDir, nil, 0o600)
	refused("not a directory")
}

func TestMeasureFollowsNoLinkAndDistrustsWhatItCannotRead(t *testing.T) {
	dir := t.TempDir()
	isolationtest.Write(t, dir, map[string]string{"large/file": strings.Repeat("x", 1e6), "cache/link": "-> ../large", "cache/closed/": ""})
	if err := sandbox.Measure(t.Context(), dir+"/cache", 1e6); err != nil {
		t.Errorf("with a link: %v", err)
	}
	if sandbox.Measure(t.Context(), dir, 1e6) == nil {
		t.Error("a large file fits")
	}

	os.Chmod(dir+"/cache/closed", 0)
	defer os.Chmod(dir+"/cache/closed", 0o700)
	if err := sandbox.Measure(t.Context(), dir+"/cache", 1e6); os.Geteuid() != 0 && !strings.Contains(fmt.Sprint(err), "cannot be measured") {
		t.Errorf("with a closed folder: %v", err)
	}
}

// A queued launch starts as soon as the one before has ended, so the node may not have measured the cache yet.
func TestLaunchRightAfterAFullCacheGetsAnEmptyOne(t *testing.T) {
	n := startNode(t, t.TempDir(), true)
	n.exit() // so nothing is measured at a launch's end

	full := output(t, n, cached(overfill+`echo "$JOB_CACHE"`))
	if got := output(t, n, cached(`ls "$JOB_CACHE"`)); got != "" {
		t.Errorf("the next launch finds %q", got)
	}

	eventually(t, "the removal of the full cache", func() bool {
		sandbox.SweepCaches(n.Local, t.Context())
		return isGone(full)
	})
}

func TestNodeThatStopsLeavesADeletionToTheNext(t *testing.T) {
	dir := t.TempDir()
	n := startNode(t, dir, true)
	n.exit()
	full := output(t, n, cached(overfill+`echo "$JOB_CACHE"`))
	output(t, n, cached("true"))

	running, stop := context.WithCancel(t.Context())
	slowDisk := make(chan struct{})
	sandbox.RemoveCachesWith(n.Local, func(string) { stop(); <-slowDisk })
	eventually(t, "a sweep that returns during its deletion", func() bool {
		sandbox.SweepCaches(n.Local, running)
		return running.Err() != nil
	})
	close(slowDisk)

	next := startNode(t, dir, true)
	eventually(t, "the removal of the full cache", func() bool {
		sandbox.SweepCaches(next.Local, t.Context())
		return isGone(full)
	})
}

func TestCacheThatIsDeeperThanAPathIsEmptied(t *testing.T) {
	n := startNode(t, t.TempDir(), true)
	ref := cached(`echo "$JOB_CACHE"; cd "$JOB_CACHE"; mkfifo pipe; mkdir -p $(printf '%0200d/' $(seq 30))`)

	deep := output(t, n, ref)
	eventually(t, "the removal of the cache", func() bool { return isGone(filepath.Dir(deep)) })
}
