package graph

import (
	"context"
	"net"
	"syscall"
)

type connKey struct{}

// withConn keeps the connection that a request comes on.
func withConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// callerLeft says whether the caller has closed the connection. It asks the kernel: net/http
// takes a while to notice, and the request may have waited for a process that was paused. Of
// a caller behind a proxy it cannot tell.
func callerLeft(ctx context.Context) bool {
	conn, _ := ctx.Value(connKey{}).(net.Conn)
	if over, is := conn.(interface{ NetConn() net.Conn }); is { // TLS
		conn = over.NetConn()
	}
	tcp, is := conn.(syscall.Conn)
	if !is {
		return false
	}
	left := false
	raw, err := tcp.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { left = closing(int(fd)) })
	}
	return left || err != nil // an error: this side has closed it
}
