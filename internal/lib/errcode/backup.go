package errcode

// Codes about backups.
const (
	BackupBusy  Code = "BACKUP_BUSY"  // no instant could be captured, or the node is already taking a backup
	BadBackup   Code = "BAD_BACKUP"   // the file is damaged, or a newer build wrote it
	NotEmpty    Code = "NOT_EMPTY"    // a restore would overwrite data
	OtherPrefix Code = "OTHER_PREFIX" // the file belongs to a fleet with another stream prefix
	ClockBehind Code = "CLOCK_BEHIND" // this machine's clock is earlier than the backup
)
