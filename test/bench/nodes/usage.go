package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// usage is what processes have taken.
type usage struct {
	cpu    time.Duration
	own    time.Duration // the processor time of this process
	memory int           // bytes of proportional set size, which counts shared pages once
	anon   int           // the anonymous part of memory; the rest is mapped files, which the kernel can reclaim
}

// clockTick is the unit of times in /proc, the same on every Linux.
const clockTick = 10 * time.Millisecond

// usageOf adds up these processes and all their descendants.
func usageOf(roots []int) (sum usage, err error) {
	paths, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return sum, err
	}
	children, took := map[int][]int{}, map[int]time.Duration{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:])) // the name may have spaces
		if err != nil || len(fields) < 13 {
			continue // it has ended
		}
		pid, errPid := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		parent, errParent := strconv.Atoi(fields[1])
		user, errUser := strconv.Atoi(fields[11])
		system, errSystem := strconv.Atoi(fields[12])
		if err := errors.Join(errPid, errParent, errUser, errSystem); err != nil {
			return sum, fmt.Errorf("%s: %w", path, err)
		}
		children[parent], took[pid] = append(children[parent], pid), time.Duration(user+system)*clockTick
	}
	sum.own = took[os.Getpid()]
	for left := slices.Clone(roots); len(left) > 0; left = append(left[1:], children[left[0]]...) {
		size, errSize := proportionalSize(left[0], "Pss:", "VmRSS:")
		anon, errAnon := proportionalSize(left[0], "Pss_Anon:", "RssAnon:")
		if err := cmp.Or(errSize, errAnon); err != nil {
			return sum, err
		}
		sum.cpu += took[left[0]]
		sum.memory += size
		sum.anon += anon
	}
	return sum, nil
}

// proportionalSize falls back to the resident size, which is no smaller, for a process that hides its mappings.
func proportionalSize(pid int, proportional, resident string) (int, error) {
	for _, source := range [][2]string{{"smaps_rollup", proportional}, {"status", resident}} {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, source[0]))
		for line := range strings.Lines(string(text)) {
			if fields := strings.Fields(line); len(fields) == 3 && fields[0] == source[1] {
				kb, err := strconv.Atoi(fields[1])
				return kb << 10, err
			}
		}
	}
	return 0, fmt.Errorf("process %d ended while it was measured", pid)
}

// sizeOf returns the bytes of the files in a folder, without holes and without room that is only reserved.
func sizeOf(dir string) (bytes int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil { // else the file has just been removed
			bytes += min(info.Size(), info.Sys().(*syscall.Stat_t).Blocks*512)
		}
		return nil
	})
	return bytes
}
