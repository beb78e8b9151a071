package broker

import "github.com/nats-io/nats.go"

// NodeUser is the user of an embedded server who may do everything. Its password is this process's secret, or the
// operator's where other nodes connect, as clients or as servers.
const NodeUser = "node"

// LocalServer is what a connection needs of a server in this process. Package server implements it.
type LocalServer interface {
	LocalStore
	// InProcess returns the way to connect without a socket, and the password of NodeUser.
	InProcess() (_ nats.InProcessConnProvider, secret string)
}

// LocalStore tells of a server's files what no request over a connection can.
type LocalStore interface {
	// StoreStopped reports whether the server refuses writes until it is started again.
	StoreStopped() bool
	// LossAccepted reports whether it has ever given up damaged records.
	LossAccepted() bool
	// JournalDir returns the folder for the purge journals of the named stream, or "" if it keeps none.
	JournalDir(stream string) string
	// CheckRoom returns NoRoom if a file of that size would exceed the server's storage limit or fill its disk.
	CheckRoom(size, replicas int) error
	// CheckDisk is the part of CheckRoom that is cheap enough for each chunk: it looks only at the disk.
	CheckDisk(size, replicas int) error
}

// remoteStore is the LocalStore of a connection to another process. It knows of no trouble, so the write has to tell.
type remoteStore struct{}

func (remoteStore) StoreStopped() bool       { return false }
func (remoteStore) LossAccepted() bool       { return false }
func (remoteStore) JournalDir(string) string { return "" }
func (remoteStore) CheckRoom(_, _ int) error { return nil }
func (remoteStore) CheckDisk(_, _ int) error { return nil }

// inProcess reports whether the connection leads to a server in this process.
func (c *Conn) inProcess() bool { return c.local != remoteStore{} }

func (j *JetStream) lossAccepted() bool { return j.conn.local.LossAccepted() }
