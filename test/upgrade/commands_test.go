package upgrade_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

var (
	subcommands = regexp.MustCompile(`(?m)^[A-Z][\w ]* Commands:\n((?:.+\n)+)`)
	flagLine    = regexp.MustCompile(`(?m)^ +(-\w, )?(--[\w-]+)( \w+)?(\[=[^\]]*\])?  .*?(\(default [^ )]*\))?$`)
)

// knownHelps spares each test a hundred starts of each program.
var knownHelps = struct {
	sync.Mutex
	of map[build]map[string]string
}{of: map[build]map[string]string{}}

// helps returns the help of each command of a build. The caller must not change it.
func helps(t *testing.T, b build) map[string]string {
	knownHelps.Lock()
	defer knownHelps.Unlock()
	if knownHelps.of[b] == nil {
		knownHelps.of[b] = helpsBelow(t, b)
	}
	return knownHelps.of[b]
}

// helpsBelow returns the help of a command and all below it, by command.
func helpsBelow(t *testing.T, b build, command ...string) map[string]string {
	help := b.answer(t, "help "+strings.Join(command, " "), func() string {
		return must(t, "", slices.Concat([]string{b.program()}, command, []string{"--help"})...)
	})

	all := map[string]string{strings.Join(command, " "): help}
	for _, list := range subcommands.FindAllStringSubmatch(help, -1) {
		for line := range strings.Lines(list[1]) {
			if name := strings.Fields(line)[0]; name != "help" && name != "completion" {
				maps.Copy(all, helpsBelow(t, b, append(command, name)...))
			}
		}
	}
	return all
}

// surface lists what scripts rely on: commands, flags, shorthands, whether a flag takes a value, and defaults.
func surface(helps map[string]string) (all []string) {
	for command, help := range helps {
		all = append(all, command)
		help = strings.ReplaceAll(help, "[=true|false]", "") // every switch takes that, but only newer help says so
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

// unsafeDefault matches the released defaults that have become true because they were unsafe. The changelog has their steps.
var unsafeDefault = regexp.MustCompile(` --(company-keep-applied|stream-require-secret) \(default false\)$`)

func TestCommandsAndFlags(t *testing.T) {
	eachRelease(t, func(t *testing.T, release build) {
		released := surface(helps(t, release))
		if !slices.Contains(released, "send --wait [=2m0s]") {
			t.Fatalf("the help was not understood: %q", released)
		}
		for i, promise := range released {
			released[i] = unsafeDefault.ReplaceAllString(promise, " --$1 (default true)")
		}
		for _, gone := range missing(released, surface(helps(t, current))) {
			t.Errorf("gone or changed: tenure %s", gone)
		}
	})
}

// The flags of `run` do not guard these, because archive.key_file and archive.key.file would have the same flag.
func TestNodeFileKeys(t *testing.T) {
	eachRelease(t, func(t *testing.T, release build) {
		keysOf := func(b build) []string {
			return jsonKeys(must(t, t.TempDir(), b.program(), "config", "print", "-o", "json"))
		}

		released := keysOf(release)
		if !slices.Contains(released, ".api.listen") {
			t.Fatalf("the configuration was not understood: %q", released)
		}
		for _, gone := range missing(released, keysOf(current)) {
			t.Errorf("gone from the node file: %s", gone)
		}
	})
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

// secondCalls has every command of the second release that asks a node. Each can be repeated. After " -> " comes
// the error that is expected.
const secondCalls = `audit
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

// thirdCalls has the commands that the third release added. Those that ask no node are here for their JSON keys.
const thirdCalls = `backup create --file backup
backup verify --file backup
duty ls
estate evict n --dry-run
estate readmit n --reason r
estate status
file put again.sh --file shop.sh --op put
file get again.sh --file copy.sh
file ls
file rm again.sh --dry-run
fleet upgrade --dry-run
integration ls
integration run none -> no integration
job answer $question A2 --dry-run
job approve $approval --dry-run
job cancel $approval --dry-run
job deny $approval --reason r --dry-run
job logs $sandbox
job ls --all
job retry $approval --dry-run -> WRONG_STATE
job show $approval
job show $sandbox
job wait $ended
page put again.md --file shop.sh --op put
page get again.md
page ls
page rm again.md --dry-run
retention reanchor --from-log --dry-run -> STILL_SERVED
retention status
schedule ls
schedule next company.yaml clock tick
schedule run clock tick --id again
search roof
server ls
server remove none --dry-run -> UNKNOWN_SERVER
task add again --op add
task claim $task --as ada --op claim
task ls
task rm $task --dry-run
task show $task
task update $task --note again --op update
usage
usage payer`

// fourthCalls has the commands that the fourth release added.
const fourthCalls = `erase --sender chat:ada --dry-run
erasure ls
erasure show $erasure
turn explain keeper fact
turn ls
turn show keeper fact`

// fifthCalls has the commands that the fifth release added.
const fifthCalls = `call check ops shop__order
conversation flag writer draft --note wrong
conversation ls
conversation ls --flagged
conversation reply chat $chat --text again --id again
conversation return chat $chat --dry-run
conversation show chat $chat
conversation take chat $chat --for ada
conversation unflag writer draft
page sync help --to help/
rehearse writer
sender block chat:spam
sender export chat:ada --file ada.zip
sender ls
sender show chat:spam
sender unblock chat:spam`

// sixthCalls has the command that the sixth release added.
const sixthCalls = `fleet seen none`

// seventhCalls has the commands that the seventh release added.
const seventhCalls = `node remove none --dry-run -> UNKNOWN_NODE
server lead none --dry-run -> UNKNOWN_SERVER
server resize 3 --dry-run -> TOO_FEW_SERVERS`

var releasedCalls = map[build]string{
	second:  secondCalls,
	third:   secondCalls + "\n" + thirdCalls,
	fourth:  secondCalls + "\n" + thirdCalls + "\n" + fourthCalls,
	fifth:   secondCalls + "\n" + thirdCalls + "\n" + fourthCalls + "\n" + fifthCalls,
	sixth:   secondCalls + "\n" + thirdCalls + "\n" + fourthCalls + "\n" + fifthCalls + "\n" + sixthCalls,
	seventh: secondCalls + "\n" + thirdCalls + "\n" + fourthCalls + "\n" + fifthCalls + "\n" + sixthCalls + "\n" + seventhCalls,
}

// uncalled are the released commands that send no GraphQL.
var uncalled = []string{
	"backup restore", "company schema", "config check", "config print", "dev", "event export", "event tail", "init", "mcp", "open",
	"archive keygen", "company import-openapi", "provider check", "ready", "replay", "run", "slack manifest", "version",
}

// startForCalls starts a node of the release. From level 4 on, it stores what fifthCalls ask about, and returns its ids.
func startForCalls(t *testing.T, release build) (*node, map[string]string) {
	if levels[release] < level.Four {
		return newSite(t, companies[release]).node("n").start(release).ready(), map[string]string{}
	}

	// Only a model's turns can be rehearsed.
	model := httptest.NewServer(modeltest.New("", func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Noted."} }))
	t.Cleanup(model.Close)
	writer := fmt.Sprintf(`  - {handle: writer, runner: {model: {prompt: Help., provider: local, name: m}}}
providers: {local: {api: openai-chat, url: "%s/v1/chat/completions"}}
`, model.URL)

	s := newSupport(newSite(t, companies[release]+supportRoles(2)+writer).node("n"))
	s.start(release).ready()
	s.store("taken")
	s.do(`send writer --id draft --conversation c --data '{"text":"Hello."}' --wait`)

	return s.node, map[string]string{"chat": s.conversation("taken")}
}

// Released commands work with the program and the node of either build, and keep their JSON keys.
func TestReleasedCommandsAcrossBuilds(t *testing.T) {
	eachOf(t, rollable, func(t *testing.T, release build) {
		for command, help := range helps(t, release) {
			if !subcommands.MatchString(help) && !slices.Contains(uncalled, command) && !strings.Contains("\n"+releasedCalls[release], "\n"+command) {
				t.Errorf("releasedCalls lacks %s", command)
			}
		}
		n, ids := startForCalls(t, release)
		if levels[release] >= level.Two {
			ids["ended"] = n.openJob("clerk", "denied")
			n.do("job deny " + ids["ended"] + " --reason r")
			n.storeOffice("open")
			for kind, seat := range officeJobs {
				ids[kind] = n.openJob(seat, "open")
			}
			ids["task"] = regexp.MustCompile(`\bt-\w+`).FindString(n.do("task ls -o json"))
		}
		if levels[release] >= level.Three {
			ids["erasure"] = n.erase("chat:bob", "erased")
		}
		n.storeMail()
		n.storeMemory()
		ids["note"] = regexp.MustCompile(`note-\w+`).FindString(n.do("memory ls keeper -o json"))
		calls := strings.Split(os.Expand(releasedCalls[release], func(name string) string { return ids[name] }), "\n")
		n.compare(release, calls)
		n.stop(syscall.SIGKILL).start(current).ready()
		for _, seat := range []string{"sink", "keeper", "buyer"} {
			n.do("send " + seat + " --id order --wait")
		}
		n.await("seat show idle -o json", `"HELD"`)
		if levels[release] >= level.Four {
			n.await("conversation ls chat -o json", ids["chat"]) // until its index is ready
			for _, seat := range []string{"ops", "chat", "writer"} {
				n.await("seat show "+seat+" -o json", `"HELD"`)
			}
		}
		n.compare(release, calls)
	})
}

func (n *node) compare(release build, calls []string) {
	for _, b := range []build{release, current} {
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
		if gone := missing(jsonKeys(output(release, "json")), jsonKeys(output(current, "json"))); len(gone) > 0 {
			n.t.Errorf("%s against a node of %s lacks the keys %q", command, n.build, gone)
		}
	}
}

// offline are the commands that ask no node, and that some release lacks.
var offline = []string{"company import-openapi", "company schema", "provider check", "schedule next", "slack manifest", "backup verify", "backup restore", "ready"}

// Each command that is newer than the node works, or says that the node is too old. It is called as in its
// first plain example.
func TestNewCommandsAgainstAnOlderNode(t *testing.T) {
	eachOf(t, rollable, func(t *testing.T, release build) {
		const company = "roles: [{handle: writer, runner: $note}]\nestate: {}"
		n, released := newSite(t, company).node("n").start(release).ready(), helps(t, release)
		for command, help := range helps(t, current) {
			if _, old := released[command]; old || slices.Contains(offline, command) || strings.Contains(help, "tenure "+command+" [command]") {
				continue
			}
			_, examples, _ := strings.Cut(help, "\nExamples:")
			if strings.HasPrefix(command, "page ") || strings.HasPrefix(command, "file ") {
				examples = regexp.MustCompile(` --file \S+|/`).ReplaceAllString(examples, "") // use stdin and stdout
			}
			if strings.HasPrefix(command, "sender ") { // the pattern below takes no e-mail address
				examples = regexp.MustCompile(`email:\S+`).ReplaceAllString(examples, "ada")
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
	})
}
