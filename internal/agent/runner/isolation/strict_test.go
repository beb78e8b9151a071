package isolation_test

import (
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
)

func TestStrictHidesBothHomesButNotTheRoot(t *testing.T) {
	dir := isolationtest.Dir(t)
	isolationtest.Write(t, dir, map[string]string{"home/": "", "link": "-> home"})
	t.Setenv("HOME", dir+"/link")
	t.Chdir("/")

	want := []string{dir + "/home"}
	if u, err := user.LookupId(strconv.Itoa(os.Geteuid())); err == nil {
		if home, err := filepath.EvalSymlinks(u.HomeDir); err == nil && home != "/" {
			want = append(want, home)
		}
	}
	if got, _, _ := isolation.Strict(nil, nil); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStrictWarnsOfASystemFolder(t *testing.T) {
	t.Chdir("/usr")
	if _, _, problems := isolation.Strict(nil, nil); !strings.Contains(strings.Join(problems, ""), "start the node in a folder of its own") {
		t.Errorf("got %q", problems)
	}
}
