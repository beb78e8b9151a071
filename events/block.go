package events

import "errors"

const atBlock = "fleet.block.{Digest}"

// Block is the subject of the events that block and unblock one sender. digest may be "*".
func (s Subjects) Block(digest string) string { return s.at(atBlock, digest) }

// SenderBlocked says that a sender's mail is dropped from here on, at all seats. It has no free text, which could name
// the sender.
type SenderBlocked struct {
	Digest string `json:"-"` // a keyed digest of the sender
	By     string `json:"by"`
	Kept
}

// SenderUnblocked ends a block. The two events of one sender alternate.
type SenderUnblocked struct {
	Digest string `json:"-"`
	By     string `json:"by"`
	Kept
}

func (e SenderBlocked) validate() error { return validBlock(e.Digest, e.By) }

func (e SenderUnblocked) validate() error { return validBlock(e.Digest, e.By) }

func validBlock(digest, by string) error {
	if !isRowKey(digest) {
		return errors.New("the sender must be named by a digest")
	}
	return present("by", by)
}
