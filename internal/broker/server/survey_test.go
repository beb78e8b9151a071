package server_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestMayJoin(t *testing.T) {
	for _, c := range []struct {
		why, earlier, now string
		servers, replicas int
		want              error
	}{
		{"a first start", "", "new new none", 3, 3, nil},
		{"the silent one may have a log", "", "new new -", 3, 3, server.ErrServersMissing},
		{"one lost disk", "", "new 9 9", 3, 3, nil},
		{"a replacement", "", "9 9 - new", 3, 3, nil},
		{"a replacement beside a lost disk", "", "9 8 new new", 3, 3, server.ErrServersMissing},
		{"a busy stream", "new 8 9", "new 11 12", 3, 3, nil},
		{"two lost disks", "", "new new 9", 3, 3, server.ErrMajorityLost},
		{"the silent one may be empty", "", "new - 9", 3, 3, server.ErrServersMissing},
		{"the other is still copying", "new 2 9", "new 5 9", 3, 3, server.ErrServersMissing},
		{"the other has not begun to copy", "", "new none 9", 3, 3, server.ErrServersMissing},
		{"the longest copy has just appeared", "new 2 -", "new 5 9", 3, 3, server.ErrServersMissing},
		{"two of five lost", "", "new new 9 9 9", 5, 5, nil},
		{"three of five lost", "", "new new new 9 9", 5, 5, server.ErrMajorityLost},
		{"a log with one copy", "", "new none 9", 3, 1, nil},
		{"a log with two copies", "", "new none 9", 3, 2, nil},
	} {
		if got := server.SurveyOf(c.now, c.replicas).MayJoin(server.SurveyOf(c.earlier, c.replicas), c.servers); !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.why, got, c.want)
		}
	}
}

// Whichever servers are silent, an empty one never joins while the others that lack data could elect a leader with it.
func TestJoiningNeverMakesAnEmptyMajority(t *testing.T) {
	rng, joined := rand.New(rand.NewPCG(1, 2)), 0
	for range 5000 {
		servers := 3 + 2*rng.IntN(2)
		truth, seen, whole := []string{"new"}, []string{"new"}, 0
		for range servers - 1 {
			word := []string{"new", "none", "9", "9"}[rng.IntN(4)]
			if truth = append(truth, word); word == "9" {
				whole++
			}
			seen = append(seen, []string{word, word, "-"}[rng.IntN(3)])
		}
		switch err := server.SurveyOf(strings.Join(seen, " "), servers).MayJoin(nil, servers); {
		case err == nil && whole > 0 && whole <= servers/2:
			t.Fatalf("it joins %v, of which it sees %v", truth, seen)
		case errors.Is(err, server.ErrMajorityLost) && (whole == 0 || whole > servers/2):
			t.Fatalf("it refuses %v, of which it sees %v", truth, seen)
		case err == nil:
			joined++
		}
	}
	if joined == 0 {
		t.Error("it never joins")
	}
}

func TestMayRestoreOverAnUnfinishedRestore(t *testing.T) {
	v := server.SurveyOf("new new 9", 3)
	if err := v.MayRestore("S"); !errcode.Is(err, errcode.NotEmpty) {
		t.Errorf("over a fleet: got %v, want NOT_EMPTY", err)
	}
	v.MarkRestoring("c")
	if err := v.MayRestore("S"); err != nil {
		t.Errorf("over an unfinished restore: %v", err)
	}
}

func TestBehind(t *testing.T) {
	for _, c := range []struct{ earlier, now, want string }{
		{"", "9 9 9", ""},
		{"8 8 9", "10 11 12", ""},
		{"1 1 9", "1 1 9", "a b"},
		{"", "new none 9", "a b"},
		{"", "9 9 9 none", ""},
	} {
		if got := server.SurveyOf(c.now, 3).Behind(server.SurveyOf(c.earlier, 3)); !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestDiskHolds(t *testing.T) {
	s, err := server.Start(t.Context(), server.Config{Name: "a", StoreDir: t.TempDir(), Prefix: "p"})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Shutdown()
	if small, huge := s.CheckDisk(1, 3), s.CheckDisk(math.MaxInt/4, 3); small != nil || !errcode.Is(huge, errcode.EstateFull) {
		t.Errorf("got %v for a byte, and %v for exabytes", small, huge)
	}
}
