package broker

// HasRoom reports whether the server in this process can store that many more bytes, and still take mail and
// leases. It reports true without such a server: then the write will tell.
func HasRoom(store Store, size int) bool {
	o, ok := store.objects().(jsObjects)
	return !ok || o.stream.js.conn.server.admit(size, o.stream.js.replicas) == nil
}
