package errcode

// Codes about the estate.
const (
	UnknownRecord   Code = "UNKNOWN_RECORD"    // there is no such task, page or file
	StaleVersion    Code = "STALE_VERSION"     // the record changed after it was read
	ReadOnly        Code = "READ_ONLY"         // the path is among a role's documents, which no seat writes
	TaskTaken       Code = "TASK_TAKEN"        // another seat owns the task
	TaskBlocked     Code = "TASK_BLOCKED"      // a task that it needs is not closed
	TaskClosed      Code = "TASK_CLOSED"       // the task is done or dropped
	BeforeHistory   Code = "BEFORE_HISTORY"    // that version is no longer kept
	ObjectMissing   Code = "OBJECT_MISSING"    // the file's bytes are lost
	EstateFull      Code = "ESTATE_FULL"       // only changes of state and deletions pass
	EstateOff       Code = "ESTATE_OFF"        // the company has no estate
	EstateNotServed Code = "ESTATE_NOT_SERVED" // no node has a sound copy
	StillServed     Code = "STILL_SERVED"      // a copy is sound, so there is nothing to reanchor
)
