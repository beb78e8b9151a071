package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// fileMention matches what Claude Code takes for a file, where it looks more like one than like a person.
var fileMention = lazy.Regexp(`(?:^|\s)(@[\w~.-]*[./][\w./-]*\w)`)

// warnAgent reports what a role asks of Claude Code or Codex, and nodes turn off. n is where the role was read.
func (r Role) warnAgent(n strictyaml.Place) {
	agent := r.Runner.Agent
	const mentions = "CLAUDE_CODE_DISABLE_FILE_MENTIONS"
	if _, decided := r.Env[mentions]; agent.Name == "claude-code" && !decided {
		if m := fileMention.FindStringSubmatch(agent.Prompt); m != nil {
			n.Warn("the prompt of "+r.Handle+" has "+strictyaml.Quote(m[1])+", and Claude Code is told to attach no files", "if that is a file, write env: {"+mentions+`: "0"}`)
		}
	}
	const mode = "INITIAL_AGENT_MODE"
	_, hasMode := r.Env[mode]
	isCodexACP := slices.ContainsFunc(agent.Command, func(word string) bool { return strings.Contains(word, "codex-acp") })
	mayWrite := slices.Contains(r.Runner.permit, "edit") && slices.Contains(r.Runner.permit, "execute")
	if isCodexACP && !hasMode && !mayWrite {
		n.Warn("codex-acp starts read-only, so "+r.Handle+" can change files only as far as permit lists edit and execute",
			"write env: {"+mode+": agent} to let it write in its folder without asking, or read-only to confirm this")
	}
	resuming := map[string][]string{"claude-code": {"--continue", "-c"}, "codex": {"--last"}}[agent.Name]
	if i := slices.IndexFunc(agent.Args, func(arg string) bool { return slices.Contains(resuming, arg) }); i >= 0 && !r.MemoryScope.Shares() {
		n.Warn(agent.Args[i]+" would show "+r.Handle+" a session of another memory scope, so every turn begins a new one", "remove it from args")
	}
}
