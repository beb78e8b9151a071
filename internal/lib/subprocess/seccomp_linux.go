//go:build !tenure_portable

package subprocess

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// auditArch has the processors whose system calls the filter knows. Both are little-endian.
var auditArch = map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}

// A refusal fails a system call if its argument, masked, has a value. Without a mask it always does.
type refusal struct {
	call, arg, mask, value uint32
	errno                  unix.Errno
}

// refusals returns the calls with which a program would get past this version of Landlock.
func refusals(abi int) (all []refusal) {
	const (
		socketKind = 0xf
		openOnX86  = 2
		openMode   = unix.O_ACCMODE | unix.O_TRUNC
	)

	if abi < abiSockets { // the user's systemd or Docker would start anything for it
		all = append(all,
			refusal{call: unix.SYS_SOCKET, mask: ^uint32(0), value: unix.AF_UNIX, errno: unix.EACCES},
			refusal{call: unix.SYS_SOCKETPAIR, arg: 1, mask: socketKind &^ 1, value: unix.SOCK_DGRAM, errno: unix.EACCES}, // it can send to any address, and SOCK_RAW makes one too
			refusal{call: unix.SYS_IO_URING_SETUP, errno: unix.ENOSYS},                                                    // its operations pass no filter
		)
	}
	if abi >= abiTruncate {
		return all
	}

	all = append(all, refusal{call: unix.SYS_TRUNCATE, errno: unix.EACCES}, refusal{call: unix.SYS_OPENAT2, errno: unix.ENOSYS})
	for _, mode := range []uint32{unix.O_RDONLY, unix.O_ACCMODE} { // O_TRUNC also empties a file that is not opened for writing
		all = append(all, refusal{call: unix.SYS_OPENAT, arg: 2, mask: openMode, value: mode | unix.O_TRUNC, errno: unix.EACCES})
		if runtime.GOARCH == "amd64" {
			all = append(all, refusal{call: openOnX86, arg: 1, mask: openMode, value: mode | unix.O_TRUNC, errno: unix.EACCES})
		}
	}

	return all
}

// refuseCalls gives this thread a seccomp filter, if this version of Landlock needs one.
func refuseCalls(abi int) error {
	refused := refusals(abi)
	if len(refused) == 0 {
		return nil
	}

	const (
		load    = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		equals  = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		atLeast = unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K
		and     = unix.BPF_ALU | unix.BPF_AND | unix.BPF_K
		give    = unix.BPF_RET | unix.BPF_K

		atCall, atArch, atArgs = 0, 4, 16 // in struct seccomp_data
		firstX32Call           = 0x40000000
	)

	filter := []unix.SockFilter{ // other calling conventions have other numbers
		{Code: load, K: atArch}, {Code: equals, K: auditArch[runtime.GOARCH], Jf: 2},
		{Code: load, K: atCall}, {Code: atLeast, K: firstX32Call, Jf: 1},
		{Code: give, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)},
	}
	for _, r := range refused {
		filter = append(filter, []unix.SockFilter{
			{Code: load, K: atCall}, {Code: equals, K: r.call, Jf: 4},
			{Code: load, K: atArgs + 8*r.arg}, {Code: and, K: r.mask}, {Code: equals, K: r.value, Jf: 1},
			{Code: give, K: unix.SECCOMP_RET_ERRNO | uint32(r.errno)},
		}...)
	}
	filter = append(filter, unix.SockFilter{Code: give, K: unix.SECCOMP_RET_ALLOW})

	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program))); errno != 0 {
		return errno
	}

	return nil
}
