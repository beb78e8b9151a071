package acp

// The names that agents give themselves.
const (
	geminiCLI = "gemini-cli"
	openCode  = "OpenCode"
)

// Defaults returns variables that make known agents behave as the manual says. Every agent gets them all, since a
// command such as npx does not tell which it starts. A role's env overrides them.
func Defaults() []string {
	return []string{
		"GEMINI_CLI_TRUST_WORKSPACE=true", // else it connects to no MCP server
		"NO_BROWSER=1",
		"CLAUDE_CODE_DISABLE_FILE_MENTIONS=1", // else @path in an attachment is replaced with that file
		// It would ask for nothing. It does not pass on its sub-agents' requests, which then wait for ever.
		`OPENCODE_PERMISSION={"*":"ask","task":"deny","question":"deny","todowrite":"allow","seat_*":"allow"}`,
	}
}
