package subprocess

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Memory returns how many bytes this process and its programs may use together: the machine's memory, or the lowest
// limit of its control groups. known is false if neither can be read.
func Memory() (bytes uint64, known bool) {
	membership, _ := os.ReadFile("/proc/self/cgroup") // not every system has them
	bytes = memoryWithin(machineMemory(), os.DirFS(cgroupRoot), string(membership))
	return bytes, bytes > 0
}

// memoryWithin lowers bytes, 0 for unknown, to the limits of a process's groups and of those above them.
func memoryWithin(bytes uint64, groups fs.FS, membership string) uint64 {
	for line := range strings.Lines(membership) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // hierarchy, controllers, path
		if len(fields) != 3 {
			continue
		}
		mount, file := ".", "memory.max"
		if slices.Contains(strings.Split(fields[1], ","), "memory") { // version 1
			mount, file = "memory", "memory.limit_in_bytes"
		} else if fields[1] != "" {
			continue
		}
		for dir, more := path.Clean("/"+fields[2]), true; more; dir, more = path.Dir(dir), dir != "/" {
			text, _ := fs.ReadFile(groups, path.Join(mount, dir, file)) // a container has only its own group, at the root
			if limit, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil && (bytes == 0 || limit < bytes) {
				bytes = limit
			}
		}
	}
	return bytes
}
