package errcode

// Codes of calls that a company's limits refuse.
const (
	OverBudget Code = "OVER_BUDGET" // a cap is reached
	MailLoop   Code = "MAIL_LOOP"   // the mail's chain has reached the loop limit
)
