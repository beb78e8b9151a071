package turn

// Names of log events; those of the source text are exact (O1).
const (
	logNoAgent             = "turn_without_an_agent"
	logTurnStarted         = "turn_started"
	logTurnCompleted       = "turn_completed"
	logReplyDropped        = "turn_reply_not_kept"
	logTurnFailed          = "turn_failed"
	logTurnDeclined        = "turn_declined"
	logTurnTaken           = "turn_taken"
	logTurnStopped         = "turn_stopped_by_person"
	logTurnFenced          = "turn_fenced"
	logMadeWay             = "turn_made_way"
	logTurnWaits           = "turn_waits"
	logAwaitsCall          = "turn_waits_for_call"
	logJobUnrecorded       = "job_not_recorded"
	logResumePanicked      = "sandbox_resume_panicked"
	logTurnBroke           = "turn_broke_after_acting"
	logPanicked            = "dispatch_panicked"
	logPhasePanicked       = "turn_phase_panicked"
	logGuardBreach         = "turn.guard_breach"
	logUnanswered          = "question_not_answered"
	logTriggerSkipped      = "turn_trigger_skipped"
	logRerun               = "turn_rerun_after_unfinished_attempt"
	logFenced              = "mailbox_taken_over"
	logAttemptUnrecorded   = "mailbox_cursor_not_written"
	logMailUnread          = "mail_not_read"
	logRequesterUnknown    = "requester_unknown"
	logRequesterUnproved   = "requester_unproved"
	logMailGone            = "mail_gone"
	logMailKept            = "mail_purge_postponed"
	logMailSwapped         = "mail_stream_swapped"
	logMailboxFull         = "mailbox_full"
	logParked              = "mail_parked"
	logParkFailed          = "mail_park_failed"
	logLedgerUnread        = "completion_ledger_unread"
	logCompletionUnwritten = "completion_unwritten"
	logTurnForgotten       = "turn_not_remembered"
	logSkipUnrecorded      = "skip_unrecorded"
	logChildrenAlive       = "turn_children_alive"
)

// Keys of log attributes.
const (
	keySeat  = "seat"
	keyEpoch = "epoch"
	keyErr   = "err"
)
