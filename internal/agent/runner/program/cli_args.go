package program

import (
	"slices"
	"strings"
)

// ForSeat returns the kind as a seat runs it, with the role's arguments. Only a session carries anything from one turn to
// the next, whatever the role says: the next may be somebody else's.
func (k CLIKind) ForSeat(args []string) CLIKind {
	if k.forSeat == nil {
		return k.With(args)
	}
	return k.forSeat(k, slices.Clone(args))
}

// deadEnds are Claude Code's tools that promise what ends with its process, or that pass for the seat's.
var deadEnds = []string{"CronCreate", "CronDelete", "CronList", "ScheduleWakeup", "SendMessage", "ListAgents"}

func claudeForSeat(k CLIKind, args []string) CLIKind {
	wanted := toolsNamed(args)
	if denied := slices.DeleteFunc(slices.Clone(deadEnds), func(name string) bool { return slices.Contains(wanted, name) }); len(denied) > 0 {
		k.Program = slices.Insert(slices.Clone(k.Program), 1, "--disallowedTools="+strings.Join(denied, ",")) // a flag follows, which ends the list
	}
	args = slices.DeleteFunc(args, func(arg string) bool { return arg == "--continue" || arg == "-c" }) // there is nothing to continue
	return k.With(args)
}

// toolsNamed returns the tools that Claude Code's arguments ask for.
func toolsNamed(args []string) (names []string) {
	listing := false
	for _, arg := range args {
		if strings.HasPrefix(arg, "-") {
			var flag string
			flag, arg, _ = strings.Cut(arg, "=")
			listing = flag == "--tools" || flag == "--allowedTools" || flag == "--allowed-tools"
		}
		if listing {
			names = append(names, strings.Fields(strings.ReplaceAll(arg, ",", " "))...)
		}
	}
	return names
}

func codexForSeat(k CLIKind, args []string) CLIKind {
	if slices.Contains(args, "--last") { // there is nothing to continue
		args = slices.DeleteFunc(args, func(arg string) bool { return slices.Contains([]string{"resume", "fork", "--last", "--all"}, arg) })
	}

	return k.With(args)
}
