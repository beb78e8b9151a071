package replaytest

// Refused lists the reads that a replay refuses, each with its reason. Fields are named Type.field.
var Refused = map[string]string{
	"Query.mailWait":    "an export does not have the mail that waited",
	"Query.waitingMail": "an export does not have the mail that waited",
	"Query.checkCall":   "only running nodes know a seat's tools and totals",
	"Query.alarms":      "only running nodes know the alarms",
	"Query.week":        "an export does not have the flags of replies",
	"Query.logServers":  "the broker's servers are no events",
	"Query.senderBlock": "an export does not have the key that names senders",

	"Query.flaggedConversations": "an export does not have the flags of replies",
	"Query.damagedLogServers":    "the broker's servers are no events",
	"Query.rehearsalPlan":        "only running nodes can rehearse",
}

// Unknown lists the fields that a replay answers with null or UNKNOWN, or otherwise than a node, each with its reason.
var Unknown = map[string]string{
	"Query.asOf":                  "it describes who answers",
	"Query.caller":                "it describes who asks",
	"Query.editablePrompts":       "it describes who asks",
	"Job.mayDecide":               "it describes who asks",
	"ConversationStatus.mayReply": "it describes who asks",

	"Archive.age": "a replay counts it up to the end of its history",
	"Backup.age":  "a replay counts it up to the end of its history",
	"Job.ran":     "while the command runs, a replay counts it up to the end of its history",

	"Lapse.heldUntil": "a replay also knows the holder's last write outside the views, so its bound may be later",

	"Erasure.masked":    "it is the wording of the build that answers",
	"Erasure.unreached": "it is the wording of the build that answers",
	"ErasedCount.what":  "it is the wording of the build that answers",
	"Seat.prompt":       "it is the wording of the build that answers",

	"Erasure.copies":                         "only the node that began the erasure knows them",
	"Query.pausedTurn":                       "only the node that ran the turn knows of its processes",
	"Mailbox.pending":                        "an export does not have the mail that waited",
	"Mailbox.oldestAge":                      "an export does not have the mail that waited",
	"ConversationStatus.openKnown":           "an export does not have the mail that waited",
	"ConversationStatusConnection.openKnown": "an export does not have the mail that waited",
	"Job.marks":                              "an export does not have the mail that waited, so a job that waits is marked MAIL_UNCHECKED",
	"ConversationStatus.flags":               "an export does not have the flags of replies",
	"Fleet.alarms":                           "only running nodes know them",
	"Fleet.load":                             "only running nodes know it",
	"Fleet.tokenFiles":                       "only running nodes know it",
	"Fleet.sandboxes":                        "only running nodes know it",
	"Node.load":                              "only running nodes know it",
	"Seat.load":                              "only running nodes know it",
	"Seat.unknownCalls":                      "only its node knows that a call without a result still runs",
	"Seat.withheldTools":                     "only running nodes know it",
	"Seat.working":                           "only running nodes know it",
	"Node.posture":                           "only running nodes know it",
	"Fleet.logReplicas":                      "the broker's servers are no events",
	"Duty.result":                            "only a duty's holder knows its last pass",
	"Duty.lastPass":                          "only a duty's holder knows its last pass",
	"Duty.why":                               "only a duty's holder knows its last pass",
	"Query.duties":                           "a duty that was never claimed has no event",
	"Estate.bytes":                           "it includes what the broker stores beside the events",
	"Estate.unembedded":                      "an export does not have the vectors",
	"EstateCopy.state":                       "only running nodes know their copies",
	"EstateCopy.position":                    "only running nodes know their copies",
	"EstateCopy.lag":                         "only running nodes know their copies",
	"MemoryAsOf.holder":                      "the replay answers in the holder's place",
	"MemoryAsOf.epoch":                       "the replay answers in the holder's place",
	"Seat.expiresAt":                         "each renewal moves it, so a node's answer is newer than any export",
	"Node.presenceExpiresAt":                 "each renewal moves it, so a node's answer is newer than any export",
}
