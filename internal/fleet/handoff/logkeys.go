package handoff

// Names of log events.
const (
	logRequested    = "seat_handoff_requested"
	logStep         = "seat_handoff_step_refused"
	logAbandoned    = "seat_handoff_abandoned"
	logTargetFailed = "seat_target_failed"
	logNotReady     = "seat_target_not_ready"
)

// Keys of log attributes.
const (
	keySeat   = "seat"
	keySaga   = "saga"
	keyReason = "reason"
	keyErr    = "err"
)
