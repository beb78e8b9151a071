package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const (
	defaultSessionSize = 64 << 20
	maxSessionSize     = 1 << 30 // a node holds that much in memory while it stores one
)

// sessionArgs are the arguments with which an agent would choose its own session, or its folder.
var sessionArgs = map[string][]string{
	"claude-code": {"--continue", "-c", "--resume", "-r", "--session-id", "--fork-session", "--no-session-persistence", "--worktree", "-w"},
	"codex":       {"resume", "fork", "--last", "--ephemeral", "--cd", "-C", "--worktree"},
}

// readSession returns the size limit of an agent's sessions; 0 if it keeps none.
func readSession(runner strictyaml.Map, kind string, r RunnerSpec) int64 {
	n, has := runner.Get("session")
	size, sized := runner.Get("session_size")
	if !has {
		if sized {
			size.Refuse("needs a session", "add session: conversation, or remove it")
		}
		return 0
	}

	if row, _ := runners.WithKey(kind); !row.Program {
		n.Refuse("is only for exec, cli, agent and acp runners", "remove it")
		return 0
	}
	if r.Exec.KeepAlive > 0 {
		n.Refuse("cannot be combined with keep_alive, because a running program cannot be moved to another folder", "remove one of them")
	}

	if mode, ok := n.Scalar(); ok && !isWord(n, "conversation") {
		n.Refuse(strictyaml.Quote(mode)+" is not a kind of session", "write conversation, or remove session so that each turn starts afresh")
	}
	for _, arg := range r.Agent.Args {
		if flag, _, _ := strings.Cut(arg, "="); slices.Contains(sessionArgs[r.Agent.Name], flag) {
			n.Refuse("cannot be combined with the argument "+flag, "remove that from args; the node chooses the session, and dir the folder")
		}
	}
	if sized {
		return readSize(size, 64<<10, maxSessionSize, "a size from 64KiB to 1GiB", "64MiB")
	}
	return defaultSessionSize
}

// checkFolders refuses a session that would keep nothing, and warns if customers with separate memories share a folder.
func (r *Role) checkFolders(fields strictyaml.Map) {
	if dir, has := fields.Get("dir"); has && r.Runner.SessionSize > 0 && r.Runner.Traits().FolderOnly {
		dir.Refuse("would replace the folder that runner.session gives each conversation", "remove dir or session")
		return
	}

	memory, has := fields.Get("memory")
	if !has || r.MemoryScope.Shares() || len(r.program()) == 0 {
		return
	}

	if r.Dir != "" {
		memory.Warn("the customers of "+r.Handle+" have separate memories but share its dir, so a turn can find another customer's files",
			"if its program writes files, remove dir")
	}
}
