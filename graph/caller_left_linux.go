package graph

import "golang.org/x/sys/unix"

// closing reports whether either side has closed a TCP connection.
func closing(fd int) bool {
	const established = 1 // as this kernel numbers TCP's states
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && info.State != established
}
