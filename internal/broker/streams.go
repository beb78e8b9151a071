package broker

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// What every stream of a fleet has in common.
const (
	// MaxConsumers is positive on purpose: 0 and -1 mean the server's default of
	// 1,000 a stream, after which it refuses. A node has at most
	// a handful of readers.
	MaxConsumers = 10_000
	// MaxMessage bounds one message; the company document and a parked mail are
	// the largest. It is the server's default payload limit.
	MaxMessage = 1 << 20
	// dedupeWindow is the server's default, stated.
	dedupeWindow = 2 * time.Minute

	metaTTL    = "tenure_lease_ttl" // in FLEET's metadata (L7)
	metaFormat = "tenure_format"
	format     = "1"
)

// settings are what is fixed for one stream.
type settings struct {
	stream  events.Stream
	name    string // the broker's, as events.Subjects.StreamName
	prefix  string
	token   string        // second token of its subjects
	marker  string        // subject of its markers below that, %s for the id
	wake    string        // token under which it republishes messages, "" for none
	perSubj int64         // messages kept per subject, -1 for all
	once    bool          // a subject's first message stays, a second is refused
	maxAge  time.Duration // 0 for ever
	batches bool          // takes atomic batches
	noDel   bool          // single messages cannot be deleted
}

// CompletionsStay is how long WORK has a completion.
const CompletionsStay = 7 * 24 * time.Hour

// allSettings lists the settings of a fleet's streams.
//
// Where a stream keeps one message per subject, each marker needs a subject of
// its own: a newer one must not remove the one that a checkpoint rests on. In
// CURSOR it has a token more than cursors have, so that no filter takes it for one.
func allSettings(prefix string) []settings {
	all := []settings{
		{stream: events.StreamFleet, token: "fleet", marker: "log", perSubj: -1, batches: true, noDel: true},
		{stream: events.StreamMail, token: "agent", marker: "_log", wake: "wake", perSubj: -1},
		{stream: events.StreamCursor, token: "cursor", marker: "_log.%s.marker", perSubj: 1, batches: true, noDel: true},
		{stream: events.StreamWork, token: "work", marker: "_log.%s", perSubj: 1, once: true, maxAge: CompletionsStay, batches: true, noDel: true},
		{stream: events.StreamMemories, token: "memories", marker: "_log.%s", perSubj: events.RowVersions, batches: true},
		{stream: events.StreamDead, token: "dead", marker: "_log.%s", perSubj: 1, once: true, maxAge: 90 * 24 * time.Hour},
		{stream: events.StreamUsage, token: "usage", marker: "_log.%s", perSubj: -1, maxAge: events.UsageRetention, batches: true, noDel: true},
		{stream: events.StreamEstate, token: "estate", marker: "_log", perSubj: -1, batches: true},
		{stream: events.StreamVectors, token: "vectors", marker: "_log", perSubj: 1, batches: true},
		{stream: events.StreamTurns, token: "turns", marker: "_log.%s", perSubj: -1, batches: true},
		{stream: events.StreamBlobs, token: "blobs", marker: "_log", perSubj: 1},
		{stream: streams.Chats, token: "chats", marker: "_log.%s", wake: "chatwake", perSubj: streams.ChatEntries, maxAge: streams.ChatDays * 24 * time.Hour, batches: true},
	}
	for i := range all {
		all[i].name, all[i].prefix = strings.ToUpper(prefix)+"_"+string(all[i].stream), prefix
	}
	return all
}

// described returns the broker's name for the stream, with what the stream holds.
func (s settings) described() string {
	if s.stream == "" { // the only object store
		return s.name + " (the bytes of shared files)"
	}

	return s.name + " (" + streams.Of(s.stream).Holds + ")"
}

// filter covers all of the stream's subjects.
func (s settings) filter() string { return s.prefix + "." + s.token + ".>" }

// covers says whether a subject or filter lies within the stream.
func (s settings) covers(subject string) bool {
	return strings.HasPrefix(subject, s.prefix+"."+s.token+".")
}

// wakeSubject is where a message of the stream is announced, "" for nowhere.
func (s settings) wakeSubject(subject string) string {
	if s.wake == "" {
		return ""
	}
	return s.prefix + "." + s.wake + strings.TrimPrefix(subject, s.prefix+"."+s.token)
}

// config renders the settings for the broker. Everything that decides about
// data is stated, also where it is the default.
func (s settings) config(replicas int, metadata map[string]string) jetstream.StreamConfig {
	c := jetstream.StreamConfig{
		Name:               s.name,
		Subjects:           []string{s.filter()},
		Retention:          jetstream.LimitsPolicy,
		Discard:            jetstream.DiscardOld,
		MaxConsumers:       MaxConsumers,
		MaxMsgs:            -1,
		MaxBytes:           -1,
		MaxMsgsPerSubject:  s.perSubj,
		MaxMsgSize:         MaxMessage,
		MaxAge:             s.maxAge,
		Storage:            jetstream.FileStorage,
		Compression:        jetstream.NoCompression, // a kill can corrupt a compressed block
		Replicas:           replicas,
		Duplicates:         dedupeWindow,
		DenyDelete:         s.noDel,
		AllowAtomicPublish: s.batches,
		AllowDirect:        true, // for LastPerSubject alone; leader reads are built by hand
		Metadata:           metadata,
	}
	if s.once {
		// Both flags: without the second one DiscardNew replaces silently.
		c.Discard, c.DiscardNewPerSubject = jetstream.DiscardNew, true
	}
	if s.wake != "" {
		c.RePublish = &jetstream.RePublish{
			Source: s.filter(), Destination: s.prefix + "." + s.wake + ".>",
		}
	}
	return c
}

// mismatch names each difference between what the broker has and what is needed. Metadata is
// compared by the caller: the TTL in force is the stored one (L7), and the
// server adds keys of its own.
func mismatch(have, want jetstream.StreamConfig) error {
	republish := func(r *jetstream.RePublish) string {
		if r == nil {
			return "none"
		}
		return fmt.Sprintf("%s to %s", r.Source, r.Destination) // with the data, or without as older builds have it
	}
	if resizable(have.Replicas, want.Replicas) {
		want.Replicas = have.Replicas
	}

	var errs []error
	for _, f := range []struct {
		name       string
		have, want any
	}{
		{"subjects", strings.Join(have.Subjects, " "), strings.Join(want.Subjects, " ")},
		{"retention", have.Retention, want.Retention},
		{"discard", have.Discard, want.Discard},
		{"discard_new_per_subject", have.DiscardNewPerSubject, want.DiscardNewPerSubject},
		{"max_consumers", have.MaxConsumers, want.MaxConsumers},
		{"max_msgs", have.MaxMsgs, want.MaxMsgs},
		{"max_bytes", have.MaxBytes, want.MaxBytes},
		{"max_msgs_per_subject", have.MaxMsgsPerSubject, want.MaxMsgsPerSubject},
		{"max_msg_size", have.MaxMsgSize, want.MaxMsgSize},
		{"max_age", have.MaxAge, want.MaxAge},
		{"storage", have.Storage, want.Storage},
		{"compression", have.Compression, want.Compression},
		{fieldReplicas, have.Replicas, want.Replicas},
		{"duplicate_window", have.Duplicates, want.Duplicates},
		{"no_ack", have.NoAck, want.NoAck},
		{"sealed", have.Sealed, want.Sealed},
		{"deny_delete", have.DenyDelete, want.DenyDelete},
		{"deny_purge", have.DenyPurge, want.DenyPurge},
		{"allow_rollup_hdrs", have.AllowRollup, want.AllowRollup},
		{"allow_direct", have.AllowDirect, want.AllowDirect},
		{"allow_atomic", have.AllowAtomicPublish, want.AllowAtomicPublish},
		{"allow_batched", have.AllowBatchPublish, want.AllowBatchPublish},
		{"allow_msg_ttl", have.AllowMsgTTL, want.AllowMsgTTL},
		{"allow_msg_counter", have.AllowMsgCounter, want.AllowMsgCounter},
		{"allow_msg_schedules", have.AllowMsgSchedules, want.AllowMsgSchedules},
		{"subject_delete_marker_ttl", have.SubjectDeleteMarkerTTL, want.SubjectDeleteMarkerTTL},
		{"persist_mode", have.PersistMode, want.PersistMode},
		{"republish", republish(have.RePublish), republish(want.RePublish)},
		{"mirror", have.Mirror != nil, want.Mirror != nil},
		{"sources", len(have.Sources), len(want.Sources)},
		{"subject_transform", have.SubjectTransform != nil, want.SubjectTransform != nil},
		{"format", formatOf(have), want.Metadata[metaFormat]},
	} {
		if f.have != f.want {
			errs = append(errs, &MismatchError{Stream: want.Name, Field: f.name, Have: fmt.Sprint(f.have), Want: fmt.Sprint(f.want)})
		}
	}
	return errors.Join(errs...)
}
