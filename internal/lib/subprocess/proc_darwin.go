package subprocess

import (
	"encoding/binary"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// bootClock also runs while the machine sleeps.
const bootClock = unix.CLOCK_MONOTONIC_RAW

func processTable() (map[int]process, error) {
	all, err := unix.SysctlKinfoProcSlice("kern.proc.all")
	if err != nil {
		return nil, fmt.Errorf("read the process table: %w", err)
	}
	table := make(map[int]process, len(all))
	for i := range all {
		if p := processOf(&all[i]); p.pid != 0 { // 0 is the kernel, and to kill(2) the caller's group
			table[p.pid] = p
		}
	}
	return table, nil
}

func readProcess(pid int) (process, bool) {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil || pid == 0 {
		return process{}, false
	}
	return processOf(info), true
}

func processOf(info *unix.KinfoProc) process {
	const zombie = 5 // SZOMB
	p := process{
		pid: int(info.Proc.P_pid), ppid: int(info.Eproc.Ppid), start: uint64(info.Proc.P_starttime.Nano()),
		zombie: info.Proc.P_stat == zombie, name: unix.ByteSliceToString(info.Proc.P_comm[:]),
	}
	var err error
	if p.session, err = unix.Getsid(p.pid); err != nil {
		p.session = int(info.Eproc.Pgid) // a program's group has the id of its session
	}
	return p
}

func userOf(p process) string {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", p.pid)
	if err != nil {
		return "unknown"
	}
	return fmt.Sprint(info.Eproc.Ucred.Uid)
}

// startedWith returns a process's arguments and environment, or nothing if they cannot be read.
func startedWith(pid int) (args, env []string) {
	// The layout: the number of arguments, the program's path, padding, the arguments, the environment.
	raw, err := unix.SysctlRaw("kern.procargs2", pid)
	if err != nil || len(raw) < 4 {
		return nil, nil
	}
	_, rest, _ := strings.Cut(string(raw[4:]), "\x00")
	words := strings.Split(strings.TrimLeft(rest, "\x00"), "\x00")
	n := min(int(binary.NativeEndian.Uint32(raw)), len(words))
	return words[:n], words[n:]
}

func markOf(pid int) string {
	_, env := startedWith(pid)
	for _, entry := range env {
		if mark, ok := strings.CutPrefix(entry, markName+"="); ok {
			return mark
		}
	}
	return ""
}

func isKeeper(p process) bool {
	args, _ := startedWith(p.pid)
	return len(args) > 0 && args[0] == keeperName
}

// thisBoot names this start of the machine.
func thisBoot() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid")
	return id
}

// machineMemory returns the machine's memory in bytes, 0 if that is not known.
func machineMemory() uint64 {
	bytes, _ := unix.SysctlUint64("hw.memsize")
	return bytes
}
