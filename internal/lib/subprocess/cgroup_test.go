package subprocess_test

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestGroupsStayBelowTheUnit uses plain files, and the kernel's rule that a group with processes enables no controllers.
func TestGroupsStayBelowTheUnit(t *testing.T) {
	root, all := subprocess.Cgroup(t.TempDir()), &fstest.MapFile{Data: []byte("cpuset cpu io memory pids\n")}
	if _, err := subprocess.ChooseCgroup(root, "0::/\n"); err == nil {
		t.Error("an empty directory passes for cgroup v2")
	}
	if err := os.CopyFS(string(root), fstest.MapFS{
		"cgroup.controllers": all, "cgroup.subtree_control": {},
		"unit/cgroup.controllers": all, "unit/cgroup.subtree_control": {}, "unit/cgroup.procs": {Data: []byte("7\n8\n")},
		"shell/cgroup.controllers": {Data: []byte("cpuset memory pids\n")}, "shell/cgroup.subtree_control": {},
	}); err != nil {
		t.Fatal(err)
	}
	for in, want := range map[string]subprocess.Cgroup{"/unit": "/unit", "/unit/tenure-node": "/unit", "/tenure-node": "", "/": "", "/shell": "", "/../x": ""} {
		if got, err := subprocess.ChooseCgroup(root, "1:cpu:/other\n0::"+in+"\n"); got != root+want || err != nil {
			t.Errorf("in %s: got %s, %v; want %s", in, got, err, root+want)
		}
	}
	var writes []string
	got, err := subprocess.PrepareCgroup(root+"/unit", func(g subprocess.Cgroup, name, value string) error {
		if name == "cgroup.subtree_control" && len(writes) < 2 {
			return syscall.EBUSY
		}
		writes = append(writes, strings.TrimPrefix(string(g), string(root))+" "+value)
		return nil
	})
	want := []string{"/unit/tenure-node 7", "/unit/tenure-node 8", "/unit +memory +cpu +pids", "/unit/tenure +memory +cpu +pids"}
	if err != nil || got != root+"/unit/tenure" || !slices.Equal(writes, want) {
		t.Errorf("got %s, %v after %q; want the writes %q", got, err, writes, want)
	}
}
