package graph

// closedFields are hidden from narrow callers who may see their parent, by type.
var closedFields = map[string]string{
	"Seat": "holder", // a node has other seats; owner names it

	"ApplyResult": "review", // it is about the whole company
}

// openFields are shown to whoever may see their parent, by type. List a field here only if it says nothing of another
// seat, token or person. Types that no narrow caller can reach need no entry.
var openFields = map[string]string{
	"Accepted":               "position sagaId dryRun copies turn underWay resize cancelled",
	"Alarm":                  "id kind handle node name status since text link",
	"AsOf":                   "answeredBy position cursor asOf lag copy",
	"Attempt":                "run handle eventIds conversation sender number epoch node began stepCount outcome took error usage",
	"AttemptConnection":      "edges pageInfo recordsBegin",
	"AttemptEdge":            "cursor node",
	"AttemptRecord":          "attempt steps missingSteps traceId version",
	"AttemptsEnded":          "epoch end count why at",
	"Call":                   "position tool to outcome why arguments result began ended epoch eventIds node",
	"CallConnection":         "asOf edges pageInfo totalCount",
	"CallEdge":               "cursor node",
	"Caller":                 "name role seats",
	"CancelledCall":          "handle tool arguments outcome",
	"CancelledWork":          "open calls incomplete",
	"Completion":             "handle workKey eventIds epoch node at outcome skipped attempts reply replyBytes why erased",
	"Conversation":           "key turns people began ended asked",
	"ConversationConnection": "asOf edges pageInfo totalCount",
	"ConversationEdge":       "cursor node",

	"ConversationStatus": `handle conversation eventId customer customerName channel state at summary lastTurn job
		unanswered openKnown turns question taking messages mayReply delivery flags callFailed issueUrl pullRequestUrl
		issueTitle asked lastRun usage`,
	"ConversationMessage":          "id author from fromName at text attachments delivery why waitsForPerson eventId",
	"Taking":                       "job person by escalated reason since waitingSince returnsAt",
	"UnderWay":                     "kind id text",
	"ConversationStatusConnection": "edges pageInfo working waiting queued openKnown",
	"ConversationStatusEdge":       "cursor node",
	"Attachment":                   "name type bytes leftOut path",
	"Message":                      "id type from fromName at data attachments state why parked",

	"ApplyResult":    "revision unchanged before added removed moved changed renamed problems warnings", // from applyPrompt
	"Problem":        "path line column message fix",
	"EditablePrompt": "handle title prompt",
	"Flag":           "eventId kind note by at",
	"RehearsalPlan":  "problems turns estimate parallel",
	"PlannedTurn":    "eventId conversation at skipped",
	"Rehearsal":      "state why message before after sameCalls approximate",
	"RehearsedRun":   "reply calls usage",
	"RehearsedCall":  "tool argumentsText fate rule",

	"Holding":                "certainty why tenure restore",
	"Lapse":                  "heldUntil lapsedBy",
	"Restore":                "backupAt restoredAt position reason", // the seat's fence has the same reason
	"CompletedTurn":          "cursor completion conversation next",
	"Approval":               "job by at revision access changed",
	"RecordedCall":           "run step tool outcome why arguments result began ended epoch owner workKey eventIds approved approval",
	"RecordedCallConnection": "edges pageInfo recordsBegin",
	"RecordedCallEdge":       "cursor node",

	"JobTotal":        "used limit text", // a sum of the job's own seat, which names nobody
	"JobEarlierCall":  "at arguments outcome",
	"ReflectionUsage": "tokens usd unpricedTokens unreported",

	"DryRun": "would asOf",
	"Episode": `asked answered account people tools skills outcome why conversation began ended eventIds shown knew
		turns`,
	"Event":           "position id type subject handle at source epoch correlation causation actor reason data",
	"EventConnection": "asOf edges pageInfo totalCount",
	"EventEdge":       "cursor node",
	"Forgotten":       "by why",
	"HourTurns":       "from turns",
	"Job": `id handle kind state outcome end why to by brief question answer tool arguments argumentsText result
		exitCode reply next launch node owner epoch conversation chain eventIds created ended marks background mayDecide
		title rule requester requestedArgumentsText decidedAt queued placed issueUrl pullRequestUrl push
		issueTitle usage ran retries checkpoint due questions`,
	"Features":      "estate sandboxes sandboxRunners repositories servers approvals escalations webChat",
	"JobCheckpoint": "savedAt skipped continuedFrom",
	"JobQuestion":   "to question replyText failed",
	"JobSteps":      "steps cursor more ended unrecorded",
	"JobUsage":      "tokens inputTokens cachedTokens outputTokens usd exact",
	"JobBackground": "sender senderName message reason lookups earlierLookups totals earlierCalls moreEarlierCalls",
	"JobConnection": "edges pageInfo totalCount",
	"JobEdge":       "cursor node",
	"JobLookup":     "tool arguments result failed cut withheld",
	"JobMark":       "kind job text",
	"JobPush":       "branch startCommit commit publishing pushed",
	"KnownPerson":   "person knownAs facts timesMet lastMet",
	"LastError":     "state why at attempt nextAttempt mailSequence",
	"Load": `runningTurns concurrency heldConversations waitingConversations moreWaiting oldestWait
		oldestWaitSeat waitsFor channelError repositoryNote`,
	"Mailbox": `handle agentId state pending oldestAge parked absentSince retiresAt refused retirementId
		retirementStep`,
	"MailWait":         "for until text detail", // its resolver leaves out the detail
	"MemoryAsOf":       "holder epoch position",
	"MemoryConnection": "asOf edges pageInfo totalCount",
	"MemoryEdge":       "cursor node",
	"MemoryRow":        "id kind position replaces at epoch source who trust scope workKey from text content",
	"Note":             "text until about",
	"PageInfo":         "hasNextPage hasPreviousPage startCursor endCursor",
	"ParkedContent":    "position headers data raw",
	"ParkedDecision":   "how by reason at position mailSequence",
	"ParkedMail": `position handle id type conversation chain mailSequence at reason attempts history bytes clipped
		decided`,
	"ParkedMailConnection": "asOf edges pageInfo totalCount",
	"ParkedMailEdge":       "cursor node",
	"Pause":                "by reason since stopTurn",
	"PausedTurn":           "state turns mail program processes ran detail",
	"Preview":              "kind text tool waitingFor completion",
	"Recalled":             "asOf hits searched cut",
	"RecalledRow":          "row matched weak",
	"RecurringWork":        "asOf works",
	"Refused":              "code message",
	"ResizeStep":           "done waits step",
	"Requester":            "sender channel user issuer",
	"Saga": `id kind step handle from to fromOwner toOwner reason by startedAt startedPosition deadline endedAt
		outcome cause darkFor`,
	"SagaConnection": "asOf edges pageInfo totalCount",
	"SagaEdge":       "cursor node",
	"Seat": `handle agentId title state asleep owner epoch since expiresAt preferred paused pause unprovenSeconds
		silence working load lastError startError unprovenWhy unknownCalls budgetWait handoff tenures turnsByHour prompt withheldTools`,
	"SeatConnection":   "asOf edges pageInfo totalCount",
	"SeatEdge":         "cursor node",
	"SendResult":       "id mailSequence completion waiting",
	"Silence":          "since seatsMoveAt",
	"Skill":            "name summary body tools state pinned why",
	"StepUsage":        "inputTokens cachedTokens outputTokens usd",
	"Tenure":           "handle epoch owner nodeId claimedAt claimedPosition endedAt endedPosition end reason lapse restore",
	"TenureConnection": "asOf edges pageInfo totalCount",
	"TenureEdge":       "cursor node",
	"Turn":             "position completion chains root conversation type from began tokens usd retries next memory steps messages",
	"TurnConnection":   "edges pageInfo",
	"TurnEdge":         "cursor node",
	"TurnMemory":       "expired mail tools calls",
	"TurnStep": `attempt number kind at took revision model text tool input output error outcome usage resumedSteps
		rule approved replayed cut redacted callId`,
	"Usage": `handle from until timezone tokens inputTokens cachedTokens outputTokens usd turns unpricedTokens
		unreported caps exhausted reflection`,
	"UsageCaps": "tokens usd turns",
	"WaitingMail": `position id type conversation chain from source at state attempts lastError run replayOf bytes data
		undecodable`,
	"WaitingMailConnection": "edges pageInfo",
	"WaitingMailEdge":       "cursor node",
	"WithheldTool":          "tool argument",
	"Work":                  "turns tools ended asked",
}
