package events_test

import "github.com/seat-tenure/tenure/events"

func addBackups(all map[string]example) {
	add(all, example{
		events.BackupTaken{TakenAt: minMeta.Time, Chain: events.Digest("file"), Estate: 4711},
		events.BackupTaken{TakenAt: minMeta.Time, Chain: "c"},
	})
	addArchive(all)
}
