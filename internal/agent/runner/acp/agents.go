package acp

import (
	"slices"
	"strings"
)

// The names that agents give themselves.
const (
	geminiCLI = "gemini-cli"
	openCode  = "OpenCode"
)

// Defaults returns variables that make known agents behave as the manual says. Every agent gets them all, since a
// command such as npx does not tell which it starts. env has the role's variables, which override them.
func Defaults(env []string) []string {
	vars := []string{
		"GEMINI_CLI_TRUST_WORKSPACE=true", // else it connects to no MCP server
		"NO_BROWSER=1",
		"CLAUDE_CODE_DISABLE_FILE_MENTIONS=1", // else @path in an attachment is replaced with that file
		"INITIAL_AGENT_MODE=read-only",        // else codex-acp writes in its folder without asking
		// It would ask for nothing. It does not pass on its sub-agents' requests, which then wait for ever.
		`OPENCODE_PERMISSION={"*":"ask","task":"deny","question":"deny","todowrite":"allow","seat_*":"allow"}`,
	}
	// With a key alone Gemini CLI begins sessions, but loads none until its settings choose that way to log in.
	if isSet(env, "GEMINI_API_KEY") {
		vars = append(vars, "GEMINI_CLI_AUTH_OVERRIDE=gemini-api-key")
	}
	// codex-acp reads its key only when it is told to log in with one. A login that it has already goes first.
	if isSet(env, "CODEX_API_KEY") || isSet(env, "OPENAI_API_KEY") {
		vars = append(vars, `DEFAULT_AUTH_REQUEST={"methodId":"api-key"}`)
	}
	return vars
}

func isSet(env []string, name string) bool {
	return slices.ContainsFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") && v != name+"=" })
}
