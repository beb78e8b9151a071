package explain

import "time"

// These types are the API's: schema.graphql describes their fields. A nil pointer is null.

// TurnExplanation says what became of a message.
type TurnExplanation struct {
	Mail   ExplainedMail   `json:"mail"`
	Turns  []ExplainedTurn `json:"turns"`
	Cost   ExplainedCost   `json:"cost"`
	Answer ExplainedAnswer `json:"answer"`
	Gaps   []string        `json:"gaps"`
}

// ExplainedMail is the mail that began the work.
type ExplainedMail struct {
	Handle       string     `json:"handle"`
	ID           string     `json:"id"`
	Sender       *string    `json:"sender"`
	Actor        *string    `json:"actor"`
	Source       *string    `json:"source"`
	Conversation *string    `json:"conversation"`
	Sent         *time.Time `json:"sent"`
	Text         *string    `json:"text"`
}

// ExplainedTurn is one turn of the work.
type ExplainedTurn struct {
	Handle   string             `json:"handle"`
	EventID  string             `json:"eventId"`
	Attempts []ExplainedAttempt `json:"attempts"`
	Parent   *string            `json:"parent"`
	USD      *float64           `json:"usd"`
	Outcome  *string            `json:"outcome"`
	Why      *string            `json:"why"`
	Job      *ExplainedJob      `json:"job"`
}

// ExplainedAttempt is one attempt at a turn.
type ExplainedAttempt struct {
	Node        *string         `json:"node"`
	Epoch       uint            `json:"epoch,string"`
	MovedFrom   *string         `json:"movedFrom"`
	MoveReason  *string         `json:"moveReason"`
	Began       *time.Time      `json:"began"`
	Revision    *int64          `json:"revision"`
	Version     *string         `json:"version"`
	Models      []string        `json:"models"`
	Outcome     *string         `json:"outcome"`
	Error       *string         `json:"error"`
	Diverged    *string         `json:"diverged"`
	Calls       []ExplainedCall `json:"calls"`
	OwnToolUses int             `json:"ownToolUses"`
}

// ExplainedCall is one call of a tool.
type ExplainedCall struct {
	Tool       string  `json:"tool"`
	Arguments  *string `json:"arguments"`
	Outcome    string  `json:"outcome"`
	Error      *string `json:"error"`
	Approved   bool    `json:"approved"`
	ApprovedBy *string `json:"approvedBy"`
	// Requested are the agent's arguments if the approver changed them.
	Requested *string   `json:"requested"`
	Approval  *Approval `json:"approval"`
}

// Approval is the decision that allowed a call.
type Approval struct {
	Job      string     `json:"job"`
	By       string     `json:"by"`
	At       *time.Time `json:"at"`
	Revision *int64     `json:"revision"`
	Access   *string    `json:"access"`
	Changed  bool       `json:"changed"`
}

// ExplainedJob is what a turn waited for.
type ExplainedJob struct {
	ID      string  `json:"id"`
	Kind    *string `json:"kind"`
	Tool    *string `json:"tool"`
	State   *string `json:"state"`
	Outcome *string `json:"outcome"`
	To      *string `json:"to"`
	By      *string `json:"by"`

	DecidedAt *time.Time `json:"decidedAt"`
	Queued    bool       `json:"queued,omitempty"`
	Due       *time.Time `json:"due,omitempty"`
}

// ExplainedCost is what the attempts reported.
type ExplainedCost struct {
	Tokens         int64   `json:"tokens"`
	UnpricedTokens int64   `json:"unpricedTokens"`
	USD            float64 `json:"usd"`
	Complete       bool    `json:"complete"`
}

// ExplainedAnswer is the end of the work.
type ExplainedAnswer struct {
	Outcome  *string `json:"outcome"`
	Text     *string `json:"text"`
	To       *string `json:"to"`
	Delivery *string `json:"delivery"`
	Why      *string `json:"why"`
}

// Running is the outcome of a turn whose attempt is under way.
const Running = "running"

// What became of the post of an answer.
const (
	Posted        = "posted"
	PostAttempted = "attempted" // its end is not on record
	PostFailed    = "failed"
	Silent        = "silent" // the agent chose to send nothing
)
