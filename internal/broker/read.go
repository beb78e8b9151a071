package broker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
)

// getRequest asks a stream's leader for one message. nats.go would ask any
// replica, as AllowDirect is on, so the request is built here.
type getRequest struct {
	Seq  uint64 `json:"seq,omitempty"`
	Last string `json:"last_by_subj,omitempty"`
	Next string `json:"next_by_subj,omitempty"`
}

func (s *jsStream) leaderRead(ctx context.Context, req getRequest) (events.Message, error) {
	var answer struct {
		Message struct {
			Subject string    `json:"subject"`
			Seq     uint64    `json:"seq"`
			Header  []byte    `json:"hdrs"`
			Data    []byte    `json:"data"`
			Time    time.Time `json:"time"`
		} `json:"message"`
	}

	err := awaitingLeader(ctx, s.js.timeout, func() error {
		return s.js.askWith(ctx, s.js.reread, "STREAM.MSG.GET."+s.name, req, &answer)
	})
	if err != nil {
		return events.Message{}, err
	}

	m := answer.Message
	msg := events.Message{Stream: s.stream, Seq: m.Seq, Subject: m.Subject, At: m.Time.UTC(), Header: events.Header{}, Data: m.Data}
	if len(m.Header) > 0 {
		h, err := nats.DecodeHeadersMsg(m.Header)
		if err != nil && s.stream != events.StreamMail { // strangers write mail: it is set aside, for it has no id
			return events.Message{}, fmt.Errorf("read %s sequence %d: its header is damaged: %w", s.name, m.Seq, err)
		}
		msg.Header = ownHeader(h)
	}
	return msg, nil
}

// Get implements Stream.
func (s *jsStream) Get(ctx context.Context, seq uint64) (events.Message, error) {
	if seq == 0 {
		return events.Message{}, events.ErrNotFound
	}
	return s.leaderRead(ctx, getRequest{Seq: seq})
}

// Last implements Stream.
func (s *jsStream) Last(ctx context.Context, filter string) (events.Message, error) {
	if err := checkFilter(s.settings, filter); err != nil {
		return events.Message{}, err
	}
	return s.leaderRead(ctx, getRequest{Last: filter})
}

// Next implements Stream.
func (s *jsStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	if err := checkFilter(s.settings, filter); err != nil {
		return events.Message{}, err
	}
	return s.leaderRead(ctx, getRequest{Seq: max(from, 1), Next: filter})
}

type streamInfo struct {
	Created time.Time `json:"created"`
	Now     time.Time `json:"ts"`
	Config  struct {
		Metadata map[string]string `json:"metadata"`
	} `json:"config"`
	State struct {
		Messages uint64            `json:"messages"`
		Bytes    uint64            `json:"bytes"`
		First    uint64            `json:"first_seq"`
		Last     uint64            `json:"last_seq"`
		Subjects map[string]uint64 `json:"subjects"`
	} `json:"state"`
	Total int `json:"total"`
	// Cluster is what a clustered server says of who keeps the stream.
	Cluster *struct {
		Name     string `json:"name"` // "" of a server by itself
		Leader   string `json:"leader"`
		Replicas []struct {
			Peer    string        `json:"peer"` // the ServerID
			Offline bool          `json:"offline"`
			Active  time.Duration `json:"active"` // since the leader last heard of it
		} `json:"replicas"`
	} `json:"cluster"`
}

// cutOffAfter is for how long a leader must hear from no majority to count as cut off: it misses three heartbeats.
const cutOffAfter = 3 * time.Second

// doubt says why the answer is none, or nothing. While a replicated stream has no leader, any of its servers answers
// with what it has. A leader that was cut off believes for 10 s that it leads, and its node should not seem well for so long.
// An answer without doubt may still be a deposed leader's: see sureStream.
func (i streamInfo) doubt() string {
	if i.Cluster == nil {
		return ""
	}
	if i.Cluster.Leader == "" {
		return "it has no leader just now"
	}
	heard := 1
	for _, r := range i.Cluster.Replicas {
		if r.Active < cutOffAfter {
			heard++
		}
	}
	if 2*heard <= 1+len(i.Cluster.Replicas) {
		return "its leader hears from no majority"
	}
	return ""
}

// missing lists the ServerIDs of those that have a copy and are not there.
func (i streamInfo) missing() (servers []string) {
	if i.Cluster == nil {
		return nil
	}
	for _, r := range i.Cluster.Replicas {
		if r.Offline {
			servers = append(servers, r.Peer)
		}
	}
	return servers
}

// info asks for the stream's state.
func (s *jsStream) info(ctx context.Context, req any) (streamInfo, error) {
	return s.infoWith(ctx, s.js.conn.nc.RequestWithContext, req)
}

func (s *jsStream) infoWith(ctx context.Context, send requester, req any) (i streamInfo, err error) {
	err = awaitingLeader(ctx, s.js.timeout, func() error {
		i, err = s.infoOnce(ctx, send, req)

		return err
	})

	return i, err
}

func (s *jsStream) infoOnce(ctx context.Context, send requester, req any) (streamInfo, error) {
	var i streamInfo
	if err := s.js.askWith(ctx, send, "STREAM.INFO."+s.name, req, &i); err != nil {
		return i, err
	}
	if why := i.doubt(); why != "" {
		return i, leaderlessError{fmt.Errorf("%w: stream %s: %s", events.ErrUnavailable, s.described(), why)}
	}
	if s.stream == events.StreamFleet {
		s.js.conn.leaderAnswers.Add(1)
	}
	return i, nil
}

// Info implements Stream.
func (s *jsStream) Info(ctx context.Context) (StreamInfo, error) {
	i, err := s.infoWith(ctx, s.js.reread, struct{}{})
	if err == nil && s.stream == events.StreamFleet {
		err = s.js.guard.observe(i.Config.Metadata)
	}
	if err != nil {
		return StreamInfo{}, err
	}
	s.heads.note(i.State.Last)
	info := StreamInfo{
		Stream: s.stream, CreatedAt: i.createdAt(), First: i.State.First, Last: i.State.Last,
		Messages: i.State.Messages, Bytes: i.State.Bytes, Metadata: i.Config.Metadata, Missing: i.missing(), Now: i.Now,
	}
	if info.Messages == 0 {
		info.First = info.Last + 1 // the broker says 0, 1 or this, depending on the stream's past
	}
	return info, nil
}

// Subjects implements Stream.
func (s *jsStream) Subjects(ctx context.Context, filter string) (map[string]uint64, error) {
	counts, _, err := s.SubjectsAt(ctx, filter)
	return counts, err
}

// SubjectsAt implements Stream. The broker lists 100,000 subjects at a time.
func (s *jsStream) SubjectsAt(ctx context.Context, filter string) (counts map[string]uint64, upTo uint64, err error) {
	if err := checkFilter(s.settings, filter); err != nil {
		return nil, 0, err
	}
	send := s.js.rereadCostly
	if s.once || !strings.ContainsAny(filter, "*>") { // the list is short, and turns wait for it
		send = s.js.reread
	}
	counts = map[string]uint64{}
	for offset := 0; ; {
		i, err := s.infoWith(ctx, send, map[string]any{"subjects_filter": filter, "offset": offset})
		if err != nil {
			return nil, 0, err
		}
		if offset == 0 || i.State.Last < upTo { // another server may answer for each page
			upTo = i.State.Last
		}
		maps.Copy(counts, i.State.Subjects)
		offset += len(i.State.Subjects)
		if len(i.State.Subjects) == 0 || offset >= i.Total {
			return counts, upTo, nil
		}
	}
}

// Purge implements Stream.
func (s *jsStream) Purge(ctx context.Context, filter string, below uint64) error {
	if err := checkPurge(s.settings, filter, below); err != nil {
		return err
	}

	// With a filter, NATS loads every block that matches, even those above below, and holds up the stream meanwhile.
	// TURNS has gigabytes of them. Without a filter, it drops only the first blocks.
	if s.stream == events.StreamTurns && filter == s.filter() {
		switch kept, err := s.nextBeforeLastBlock(ctx, below); {
		case err == nil:
			filter = ""
			below = kept
		case !errors.Is(err, events.ErrNotFound):
			return err
		}
	}

	return s.askPurge(ctx, purgedJournal, filter, below)
}

// maxBlockRecords is more than a block of NATS holds of TURNS: a block has at most 8 MiB, and a record over 256 bytes.
const maxBlockRecords = (8 << 20) / 256

// nextBeforeLastBlock returns the first stored sequence at or after from, or ErrNotFound if that may be in the last block.
// It judges by the number of records alone, so a stream of few large ones is purged the slow way.
//
// A purge without a filter must not empty the last block, even if it arrives after an erasure: NATS then loses track of
// where the block begins, and the next purge can remove too much.
func (s *jsStream) nextBeforeLastBlock(ctx context.Context, from uint64) (uint64, error) {
	info, err := s.Info(ctx)
	if err != nil {
		return 0, err
	}

	next, err := s.Next(ctx, s.filter(), from)
	if err != nil {
		return 0, err
	}

	mostBefore := max(next.Seq, info.First) - info.First
	if info.Messages <= mostBefore+maxBlockRecords {
		return 0, events.ErrNotFound
	}

	return next.Seq, nil
}

// Delete implements Stream. It leaves the bytes on disk, which is faster.
func (s *jsStream) Delete(ctx context.Context, seq uint64) error { return s.remove(ctx, seq, true) }

// Erase implements Stream.
func (s *jsStream) Erase(ctx context.Context, seq uint64) error { return s.remove(ctx, seq, false) }
