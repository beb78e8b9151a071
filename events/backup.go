package events

import "time"

const atBackup = "fleet.backup"

// BackupTaken records that a backup was delivered.
type BackupTaken struct {
	TakenAt time.Time `json:"taken_at"`
	Chain   string    `json:"chain"`
	Estate  uint64    `json:"estate,omitempty"` // ESTATE's last position in the file
	Kept
}

func (e BackupTaken) validate() error { return present("chain", e.Chain) }

// Backups is the subject of BackupTaken.
func (s Subjects) Backups() string { return s.at(atBackup) }
