package projections

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

const keyBlocks = "f/block/" // the sender's digest; only blocked senders have a row

// SenderBlock is a sender whose mail is dropped.
type SenderBlock struct {
	Digest string    `json:"digest"`
	By     string    `json:"by"`
	At     time.Time `json:"at"`
}

func block(rows Rows, r events.Recorded, e events.SenderBlocked) error {
	return put(rows, keyBlocks+e.Digest, SenderBlock{Digest: e.Digest, By: e.By, At: stamp(r)})
}

// SenderBlock reads the block of the sender with that digest.
func (v View) SenderBlock(digest string) (b SenderBlock, blocked bool, err error) {
	return get[SenderBlock](v.rows, keyBlocks+digest)
}

// SenderBlocks lists at most limit blocks, by digest.
func (v View) SenderBlocks(limit int) ([]SenderBlock, error) {
	page, err := v.rows.Scan(keyBlocks, "", limit)
	if err != nil {
		return nil, err
	}
	blocks := make([]SenderBlock, len(page))
	for i, kr := range page {
		if blocks[i], err = decode[SenderBlock](v.rows, kr); err != nil {
			return nil, err
		}
	}
	return blocks, nil
}
