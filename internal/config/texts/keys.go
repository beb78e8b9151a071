package texts

// A Key names a text. Company files and stored transcripts have keys, so a released one is never renamed.
// Those that only the widget shows have no constant.
type Key string

// Notices, which every channel posts.
const (
	Failed           Key = "failed"
	FailedPartly     Key = "failed_partly"
	WaitsForDecision Key = "waits_for_decision"
	Delayed          Key = "delayed"
	TooLarge         Key = "too_large"
	TooMany          Key = "too_many"
	OverAllowance    Key = "over_allowance"
	Escalated        Key = "escalated"
	PersonWrites     Key = "person_writes"
)

// What e-mail and Slack say about files. The web chat gives some of the reasons too.
const (
	EmailLimits       Key = "email_limits"
	FilesUnread       Key = "files_unread"
	ReasonTooLarge    Key = "reason_too_large"
	ReasonTooMany     Key = "reason_too_many"
	ReasonNotInSlack  Key = "reason_not_in_slack"
	ReasonUnavailable Key = "reason_unavailable"
)

// The web chat's refusals.
const (
	NoChat              Key = "no_chat"
	Unavailable         Key = "unavailable"
	SignIn              Key = "sign_in"
	TooFast             Key = "too_fast"
	TooLong             Key = "too_long"
	Empty               Key = "empty"
	NoMoreMessages      Key = "no_more_messages"
	NoMoreMessagesToday Key = "no_more_messages_today"
	NoFiles             Key = "no_files"
	NoFilesNow          Key = "no_files_now"
	NoMoreFiles         Key = "no_more_files"
	NoMoreFilesToday    Key = "no_more_files_today"
	FileRefused         Key = "file_refused"
	FileNameTooLong     Key = "file_name_too_long"
	FilesBroken         Key = "files_broken"
	NoPerson            Key = "no_person"
)

// The web chat's own page.
const (
	Title           Key = "title"
	NeedsJavaScript Key = "needs_javascript"
)
