// Package streams is the one list of a fleet's streams. A new stream takes a row here, and its settings in
// internal/broker/streams.go.
package streams

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

// Traits describes one stream.
type Traits struct {
	Name      events.Stream
	Holds     string // what is in it, for messages that name it
	Level     int    // the feature level from which it exists
	Exported  bool   // it holds events, so exports include it by default and it can be tailed
	Projected bool   // every node folds it into its views; it must exist at the base level
	Compacted bool   // a message may replace an earlier one of its subject
	Searched  bool   // an erasure reads it for a customer's messages
}

// table is in the order of an export, which is released: add rows at the end. FLEET comes first, so that
// every tenure is known before a record of another stream names it.
var table = []Traits{
	{Name: events.StreamFleet, Holds: "leases and the company", Level: level.Base, Exported: true, Projected: true},
	{Name: events.StreamCursor, Holds: "how far seats have read their mail", Level: level.Base, Exported: true, Compacted: true},
	{Name: events.StreamWork, Holds: "the completions of mail", Level: level.Base, Exported: true, Projected: true, Searched: true},
	{Name: events.StreamDead, Holds: "parked mail", Level: level.Base, Exported: true, Projected: true, Searched: true},
	{Name: events.StreamMail, Holds: "the seats' mail", Level: level.Base, Searched: true},
	{Name: events.StreamMemories, Holds: "the seats' memories and jobs", Level: level.Base, Exported: true, Compacted: true, Searched: true},
	{Name: events.StreamUsage, Holds: "what seats have spent", Level: level.Two, Exported: true},
	{Name: events.StreamEstate, Holds: "shared tasks, pages and files", Level: level.Two, Exported: true},
	{Name: events.StreamVectors, Holds: "embeddings for searches", Level: level.Two, Compacted: true},
	{Name: events.StreamTurns, Holds: "the steps of turns", Level: level.Three, Exported: true, Searched: true},
	{Name: events.StreamBlobs, Holds: "files of mail, sessions and checkpoints", Level: level.Three, Compacted: true, Searched: true},
	{Name: Chats, Holds: "web chats", Level: level.Three, Compacted: true, Searched: true},
}

// Files is no stream of the broker. It names the last lines of a backup, which hold the bytes of the estate's files.
const Files events.Stream = "FILES"

// Of returns the row of a stream, or the zero Traits if there is no such stream.
func Of(name events.Stream) Traits {
	if i := slices.IndexFunc(table, func(r Traits) bool { return r.Name == name }); i >= 0 {
		return table[i]
	}
	return Traits{}
}

// All lists the streams that this build knows. Like the other lists, it is in export order.
func All() []events.Stream { return At(level.Max) }

// At lists the streams of a fleet at that feature level.
func At(fleet int) []events.Stream { return where(func(r Traits) bool { return r.Level <= fleet }) }

// Newest returns the feature level from which a fleet has every stream.
func Newest() int { return table[len(table)-1].Level }

// Exported lists the streams of a default export at that feature level.
func Exported(fleet int) []events.Stream {
	return where(func(r Traits) bool { return r.Exported && r.Level <= fleet })
}

// Projected lists the streams that views are built from.
func Projected() []events.Stream { return where(func(r Traits) bool { return r.Projected }) }

// Searched lists the streams in which an erasure searches. MAIL comes first, because work leaves it for the others.
func Searched() []events.Stream {
	return slices.Insert(where(func(r Traits) bool { return r.Searched && r.Name != events.StreamMail }), 0, events.StreamMail)
}

// Strings returns the names of the streams.
func Strings(list []events.Stream) []string {
	names := make([]string, len(list))
	for i, st := range list {
		names[i] = string(st)
	}
	return names
}

func where(keep func(Traits) bool) []events.Stream {
	var list []events.Stream
	for _, r := range table {
		if keep(r) {
			list = append(list, r.Name)
		}
	}
	return list
}
