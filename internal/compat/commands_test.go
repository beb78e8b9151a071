package compat_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

var (
	subcommands = regexp.MustCompile(`(?s)\nAvailable Commands:\n(.*?)\n\n`)
	flagLine    = regexp.MustCompile(`(?m)^ +(-\w, )?(--[\w-]+)( \w+)?(\[=[^\]]*\])?  .*?(\(default [^ )]*\))?$`)
)

// helps returns the help of a command and all below it, by command.
func helps(t *testing.T, b build, command ...string) map[string]string {
	help := must(t, "", slices.Concat([]string{b.program()}, command, []string{"--help"})...)
	all := map[string]string{strings.Join(command, " "): help}
	if list := subcommands.FindStringSubmatch(help); list != nil {
		for line := range strings.Lines(list[1]) {
			if name := strings.Fields(line)[0]; name != "help" && name != "completion" {
				maps.Copy(all, helps(t, b, append(command, name)...))
			}
		}
	}
	return all
}

// surface lists what scripts rely on: commands, flags, shorthands, whether a flag takes a value, and defaults.
func surface(helps map[string]string) (all []string) {
	for command, help := range helps {
		all = append(all, command)
		for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
			flag := command + " " + m[2]
			all = append(all, fmt.Sprintf("%s needs a value: %v", flag, m[3] != "" && m[4] == ""))
			for _, detail := range []string{m[1], m[4], m[5]} {
				if detail != "" {
					all = append(all, flag+" "+detail)
				}
			}
		}
	}
	return all
}

// jsonKeys lists the paths of the keys in a command's output.
func jsonKeys(text string) (keys []string) {
	var walk func(string, any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case []any:
			for _, item := range v {
				walk(path+"[]", item)
			}
		case map[string]any:
			for key, value := range v {
				keys = append(keys, path+"."+key)
				walk(path+"."+key, value)
			}
		}
	}
	var v any
	json.NewDecoder(strings.NewReader(text)).Decode(&v) // text has no keys
	walk("", v)
	return keys
}

func missing(before, after []string) []string {
	gone := slices.DeleteFunc(slices.Sorted(slices.Values(before)), func(s string) bool { return slices.Contains(after, s) })
	return slices.Compact(gone)
}

// The flags of `run` are the keys of the node file, so this guards those, too.
func TestCommandsAndFlags(t *testing.T) {
	needBuilds(t)
	released := surface(helps(t, previous))
	if !slices.Contains(released, "send --wait [=2m0s]") {
		t.Fatalf("the help was not understood: %q", released)
	}
	for _, gone := range missing(released, surface(helps(t, current))) {
		t.Errorf("gone or changed: tenure %s", gone)
	}
}

func TestCommandGuardsCanFail(t *testing.T) {
	const help = "Flags:\n  -f, --follow   go on\n      --limit int   at most (default 5)\n"
	before := surface(map[string]string{"ls": help})
	for _, edit := range [][2]string{{"--limit", "--first"}, {"-f, ", ""}, {"5", "6"}, {"--follow", "--follow string"}} {
		if len(missing(before, surface(map[string]string{"ls": strings.Replace(help, edit[0], edit[1], 1)}))) == 0 {
			t.Errorf("the change %q passes", edit)
		}
	}
	if len(missing(before, surface(map[string]string{"list": help}))) == 0 {
		t.Error("a renamed command passes")
	}
	if gone := missing(before, surface(map[string]string{"ls": help + "      --all   more\n", "rm": ""})); len(gone) > 0 {
		t.Errorf("additions fail: %q", gone)
	}
	if gone := missing(jsonKeys(`{"a":[{"b":1}]}`), jsonKeys(`{"a":[{"c":1}],"b":1}`)); !slices.Equal(gone, []string{".a[].b"}) {
		t.Errorf("a renamed JSON key: got %q", gone)
	}
}

// releasedCalls has every released command that asks a node. After " -> " comes the error that is expected.
const releasedCalls = `audit
call ls buyer
company apply company.yaml --reason r
company diff company.yaml
company revisions
company show
company validate company.yaml
fleet
inbox drop idle 999 --reason r -> UNKNOWN_MAIL
inbox drop idle --waiting --all --dry-run
inbox ls idle
inbox parked idle
inbox peek idle
inbox replay idle --all --dry-run
mailbox ls
mailbox retire idle --reason r -> SEAT_PRESENT
mailbox show idle
memory teach keeper sink --skill sell --file shop.sh --reason r
memory draft sell --like keeper,sink -> language model
memory forget keeper $note --dry-run
memory forget keeper note-00000000000000000000000000000000 --reason r -> UNKNOWN_ROW
memory ls
memory ls keeper
memory pin keeper sell --reason r
memory recall keeper ferry
memory restore keeper sell --dry-run
memory show keeper $note
memory skills
node cordon n --reason r
node uncordon n --reason r
node drain n --dry-run
node ls
saga ls
seat explain idle
seat fence idle --dry-run
seat logs keeper -o jsonl
seat ls
seat move idle --to n --reason r -> ALREADY_HERE
seat pause sink --reason r
seat stop sink
seat resume sink --reason r
seat release idle --dry-run
seat show idle
seat who idle
send sink --wait --from chat:ada --conversation c`

// uncalled are the released commands that send no GraphQL.
var uncalled = []string{"config check", "config print", "dev", "event export", "event tail", "mcp", "open", "replay", "run", "version"}

// Released commands work with the program and the node of either build, and keep their JSON keys.
func TestReleasedCommandsAcrossBuilds(t *testing.T) {
	needBuilds(t)
	t.Parallel()
	for command, help := range helps(t, previous) {
		if !subcommands.MatchString(help) && !slices.Contains(uncalled, command) && !strings.Contains("\n"+releasedCalls, "\n"+command) {
			t.Errorf("releasedCalls lacks %s", command)
		}
	}
	n := newSite(t, previousCompany).node("n").start(previous).ready()
	n.storeMail()
	n.storeMemory()
	note := regexp.MustCompile(`note-\w+`).FindString(n.do("memory ls keeper -o json"))
	calls := strings.Split(strings.ReplaceAll(releasedCalls, "$note", note), "\n")
	n.compare(calls)
	n.stop(syscall.SIGKILL).start(current).ready()
	for _, seat := range []string{"sink", "keeper", "buyer"} {
		n.do("send " + seat + " --id order --wait")
	}
	n.await("seat show idle -o json", `"HELD"`)
	n.compare(calls)
}

func (n *node) compare(calls []string) {
	for _, b := range []build{previous, current} {
		if out, err := n.try(n.t.Context(), b, "event export"); err != nil || !strings.Contains(out, "turn-completed") {
			n.t.Errorf("event export of %s against a node of %s: %v", b, n.build, err)
		}
	}
	for _, call := range calls {
		command, refusal, refused := strings.Cut(call, " -> ")
		output := func(b build, format string) string {
			out, err := n.try(n.t.Context(), b, "-o "+format+" "+command)
			if (err != nil) != refused || !strings.Contains(fmt.Sprint(err), refusal) {
				n.t.Errorf("%s of %s against a node of %s: %v", call, b, n.build, err)
			}
			return out
		}
		output(current, "text")
		if gone := missing(jsonKeys(output(previous, "json")), jsonKeys(output(current, "json"))); len(gone) > 0 {
			n.t.Errorf("%s against a node of %s lacks the keys %q", command, n.build, gone)
		}
	}
}

// offline are the new commands that ask no node.
var offline = []string{"schedule next", "slack manifest", "backup verify", "backup restore"}

// Each command that is newer than the node works, or says that the node is too old. It is called as in its
// first plain example.
func TestNewCommandsAgainstAnOlderNode(t *testing.T) {
	needBuilds(t)
	t.Parallel()
	n, released := newSite(t, "roles: [{handle: writer, runner: $note}]").node("n").start(previous).ready(), helps(t, previous)
	n.refuses("fleet upgrade", "too old")
	for command, help := range helps(t, current) {
		if _, old := released[command]; old || slices.Contains(offline, command) || strings.Contains(help, "tenure "+command+" [command]") {
			continue
		}
		_, examples, _ := strings.Cut(help, "\nExamples:")
		if strings.HasPrefix(command, "page ") || strings.HasPrefix(command, "file ") {
			examples = regexp.MustCompile(` --file \S+|/`).ReplaceAllString(examples, "") // use stdin and stdout
		}
		example := regexp.MustCompile(`(?m)^  tenure (` + command + `[^|<>$@/:\n]*)$`).FindStringSubmatch(examples)
		if example == nil {
			t.Errorf("%s needs an example without pipes, paths or addresses, or a place in offline", command)
			continue
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		_, err := n.try(ctx, current, example[1])
		cancel()
		if err != nil && !strings.Contains(err.Error(), "too old") {
			t.Error(err)
		}
	}
}
