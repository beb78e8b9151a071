package subprocess

import (
	"bytes"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// bootClock also runs while the machine is suspended.
const bootClock = unix.CLOCK_BOOTTIME

// processTable reads all processes this one can see. One that ends while the
// table is read is left out.
func processTable() (map[int]process, error) {
	names, err := readNames("/proc")
	if err != nil {
		return nil, fmt.Errorf("read the process table: %w", err)
	}
	table := make(map[int]process, len(names))
	for _, name := range names {
		pid, err := strconv.Atoi(name)
		if err != nil {
			continue // not a process: /proc/meminfo and the like
		}
		if p, ok := readProcess(pid); ok {
			table[pid] = p
		}
	}
	return table, nil
}

func readNames(dir string) ([]string, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Readdirnames(-1)
}

// readProcess reads /proc/<pid>/stat, see proc_pid_stat(5).
func readProcess(pid int) (process, bool) {
	stat, err := os.ReadFile(procFile(pid, "stat"))
	if err != nil {
		return process{}, false
	}
	// The command name is in parentheses and may contain any byte, closing
	// parentheses too: the fields that follow start behind the last one.
	name, rest := stat[bytes.IndexByte(stat, '(')+1:], stat[bytes.LastIndexByte(stat, ')')+1:]
	fields := bytes.Fields(rest)
	const state, ppid, session, threads, start = 0, 1, 3, 17, 19
	if len(fields) <= start {
		return process{}, false
	}
	p := process{pid: pid, name: string(name[:max(0, len(name)-len(rest)-1)]), stuck: fields[state][0] == 'D'}
	// One whose first thread has ended is a zombie to look at, and its others go on.
	p.zombie = (fields[state][0] == 'Z' || fields[state][0] == 'X') && len(fields[threads]) == 1 && fields[threads][0] <= '1'
	var err1, err2, err3 error
	p.ppid, err1 = strconv.Atoi(string(fields[ppid]))
	p.session, err2 = strconv.Atoi(string(fields[session]))
	p.start, err3 = strconv.ParseUint(string(fields[start]), 10, 64)
	return p, err1 == nil && err2 == nil && err3 == nil
}

// userOf names the user whose rights p has.
func userOf(p process) string {
	status, err := os.ReadFile(procFile(p.pid, "status"))
	if err != nil {
		return "unknown"
	}
	_, rest, _ := bytes.Cut(status, []byte("\nUid:"))
	ids := bytes.Fields(rest) // real, effective, saved, of the file system
	if len(ids) < 2 {
		return "unknown"
	}
	if u, err := user.LookupId(string(ids[1])); err == nil {
		return u.Username
	}
	return string(ids[1])
}

func procFile(pid int, name string) string {
	return filepath.Join("/proc", strconv.Itoa(pid), name)
}

// markOf reads a process's mark, "" when it has none, belongs to another user, or
// cannot be read. Root reads those of all users, because it runs programs as them.
func markOf(pid int) string {
	info, err := os.Stat(procFile(pid, ""))
	if err != nil {
		return ""
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); !ok || int(owner.Uid) != os.Geteuid() && os.Geteuid() != 0 {
		return ""
	}
	env, err := os.ReadFile(procFile(pid, "environ"))
	if err != nil {
		return ""
	}
	for entry := range bytes.SplitSeq(env, []byte{0}) {
		if mark, ok := bytes.CutPrefix(entry, []byte(markName+"=")); ok {
			return string(mark)
		}
	}
	return ""
}

func isKeeper(p process) bool {
	line, err := os.ReadFile(procFile(p.pid, "cmdline"))
	return err == nil && bytes.HasPrefix(line, []byte(keeperName+"\x00"))
}

// thisBoot names this start of the machine, and the container: in another one the same
// id is another process.
func thisBoot() string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	space, _ := os.Readlink("/proc/self/ns/pid")
	return strings.TrimSpace(string(boot)) + " " + space
}

// machineMemory returns the machine's memory in bytes, 0 if that is not known.
func machineMemory() uint64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return uint64(info.Totalram) * uint64(info.Unit) //nolint:unconvert // Totalram has 32 bits on some processors
}
