package company

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// TokenRule says in words what a handle or a node id may be.
const TokenRule = "1 to 63 of a-z, 0-9, '_' and '-', starting with a letter or a digit"

// LabelRule says in words what a label's key or value may be.
const LabelRule = "1 to 63 letters, digits, '.', '_', '/' and '-'"

// ValidLabel says whether s can be a label's key or value. A node's labels and
// a placement's follow the one rule, so whatever is selected can be carried.
func ValidLabel(s string) bool {
	return s != "" && len(s) <= 63 && !strings.ContainsFunc(s, func(r rune) bool {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		return !letter && (r < '0' || r > '9') && !strings.ContainsRune("._/-", r)
	})
}

// placementFix suggests labels for an unknown key, which may be a label of nodes. It returns "" if the key looks like a
// misspelt "labels".
func placementFix(key string) string {
	if len(strictyaml.Nearest(key, []string{"labels"}, 1)) > 0 {
		return ""
	}
	return fmt.Sprintf("write labels: {%s: …}, if nodes have this label; the keys here are node, labels", key)
}

func readPlacement(n strictyaml.Place) Placement {
	var p Placement
	fields, ok := n.FieldsOr(placementFix, "node", "labels")
	if !ok {
		return p
	}
	node, hasNode := fields.Get("node")
	labels, hasLabels := fields.Get("labels")
	switch {
	case hasNode && hasLabels:
		n.Refuse("names a node and labels", "keep one: a node id pins the seat, labels select the nodes that carry them all")
	case !hasNode && !hasLabels:
		n.Refuse("names neither a node nor labels", "write placement: {node: node-0} or {labels: {zone: a}}, or remove placement")
	}
	if hasNode {
		if id, ok := node.Text(); ok {
			if events.ValidHandle(id) != nil {
				node.Refuse(strictyaml.Quote(id)+" is not a node id: a node id is "+TokenRule, "write the node.id of a node file")
			}
			p.Node = id
		}
	}
	if hasLabels {
		p.Labels = readLabels(labels, MaxLabels)
	}
	return p
}

// readLabels reads a map of labels, at least one and at most limit.
func readLabels(n strictyaml.Place, limit int) map[string]string {
	keys, values, ok := n.Entries(limit)
	if !ok {
		return nil
	}
	if len(keys) == 0 {
		n.Refuse("holds no label", "write {zone: a}, or remove it")
		return nil
	}
	labels := make(map[string]string, len(keys))
	for i, key := range keys {
		if !ValidLabel(key) {
			values[i].Refuse(strictyaml.Quote(key)+" is not a label's key: a key is "+LabelRule, "write one such as zone")
		}
		value, ok := values[i].Scalar()
		if ok && !ValidLabel(value) {
			values[i].Refuse(strictyaml.Quote(value)+" is not a label's value: a value is "+LabelRule, "write one such as eu-west")
		}
		labels[key] = value
	}
	return labels
}

// runnerForms shows how a runner is written.
const runnerForms = "{exec: [program, argument]}, {agent: claude-code, prompt: what to do}, {model: {prompt: what to do}} or {echo: {}}"

// The fixes for keys that belong some levels up or down.
var (
	roleFix   = otherSpellings(map[string]string{"multiplex": "move it into runner", "opening": "move it into runner", "style": moveStyle})
	memoryFix = otherSpellings(map[string]string{"opening": "move it into runner"})
	runnerFix = otherSpellings(map[string]string{"concurrency": "move it out of runner, beside the role's handle", "style": moveStyle})
)

const moveStyle = "move it into runner.model, beside the prompt; other runners have no style"

func readRunner(n strictyaml.Place, providers map[string]Provider) RunnerSpec {
	var r RunnerSpec
	runnerKinds := runners.Keys()
	fields, ok := n.FieldsOr(runnerFix, slices.Concat(runnerKinds, []string{"args", "prompt", "timeout", "keep_alive", "acts_outside", "multiplex", "opening", "permit", "session", "session_size", "model_provider", "models", "journal"})...)
	if !ok {
		return r
	}
	kind, named := namedRunner(fields)
	of, _ := fields.Get(kind)
	args, hasArgs := fields.Get("args")
	prompt, hasPrompt := fields.Get("prompt")
	timeout, hasTimeout := fields.Get("timeout")
	prompted := kind == "agent" || kind == "cli" || kind == "acp"
	switch {
	case named > 1:
		n.Refuse("names several runners", "keep one of "+strings.Join(runnerKinds[:len(runnerKinds)-1], ", ")+" and "+runnerKinds[len(runnerKinds)-1])
		return r
	case named == 0:
		n.Refuse("names no runner", "write "+runnerForms)
		return r
	case kind == "echo" && hasTimeout:
		timeout.Refuse("an echo has no timeout", "remove it")
	case hasArgs && (kind == "cli" || kind == "acp"):
		args.Refuse("are only for agents", "write a program's arguments into "+kind+", or remove them")
	case hasArgs && kind != "agent":
		args.Refuse("are only for agents", "write a program's arguments into exec, or remove them")
	case hasPrompt && !prompted && kind != "sandbox":
		prompt.Refuse("is only for agents", "write a model's prompt into model, or remove it")
	}
	limit := DefaultTimeout
	if hasTimeout && kind != "echo" {
		limit = readTimeout(timeout)
	}
	switch kind {
	case "echo":
		_, r.Echo = of.Fields() // no keys: an echo has nothing to set
	case "exec":
		r.Exec = ExecSpec{Program: readProgram(of), Timeout: limit}
	case "service":
		r.readService(of, fields, limit)
	case "sandbox":
		r.readSandboxRunner(of, fields)
	case "model":
		r.readModel(of, providers)
		r.Model.Timeout = limit
	case "agent":
		r.Agent = AgentSpec{Name: readAgent(of)}
		if hasArgs {
			r.Agent.Args = readArgs(args)
		}
	case "cli":
		r.Agent = readOtherAgent(of)
	case "acp":
		r.Agent = AgentSpec{Name: runners.ACP, Command: readProgram(of)}
	default:
		r.readSettings(of, kind)
	}
	if prompted {
		r.Agent.Timeout = limit
		if prompt, ok := fields.Require("prompt", "write what the agent is to do"); ok {
			r.Agent.Prompt = readPrompt(prompt)
		}
	}
	r.readOptions(fields, kind)
	r.readExecModel(fields, kind, providers)
	return r
}

// namedRunner returns the key of a runner that the fields name, and how many they name.
func namedRunner(fields strictyaml.Map) (kind string, named int) {
	for _, key := range runners.Keys() {
		if _, has := fields.Get(key); has {
			kind = key
			named++
		}
	}

	return kind, named
}

// readOptions reads the keys that only some kinds of runner have.
func (r *RunnerSpec) readOptions(fields strictyaml.Map, kind string) {
	if kind != "service" { // whose settings have it
		r.Exec.KeepAlive = readKeepAlive(fields, kind)
	}
	r.Exec.Multiplex = readMultiplex(fields, kind, r.Exec.KeepAlive > 0)
	r.NoOpening = !readOpening(fields, kind)
	r.Acts = readActs(fields, kind)
	r.permit = readPermit(fields, kind)
	r.SessionSize = readSession(fields, kind, *r)
}

// readActs says whether a program acts outside by itself.
func readActs(fields strictyaml.Map, kind string) bool {
	n, has := fields.Get("acts_outside")
	if !has {
		return false
	}
	acts, ok := n.Bool()
	if row, _ := runners.WithKey(kind); ok && !row.Program && !row.Remote {
		n.Refuse("is only for programs, agents and services", "remove it")
	}
	return acts
}

// readOtherAgent reads how to run an agent that this build does not know.
func readOtherAgent(n strictyaml.Place) AgentSpec {
	a := AgentSpec{Name: OtherAgent}
	fields, ok := n.Fields("command", "env", "config")
	if !ok {
		return a
	}
	if command, ok := fields.Require("command", "write [program, argument]"); ok {
		a.Command = readProgram(command)
		if slices.ContainsFunc(a.Command, func(arg string) bool { return strings.Contains(arg, "{token}") }) {
			command.Refuse("has the token, and everybody on the machine can read a program's arguments", "write {token} into env or config")
		}
	}
	if env, has := fields.Get("env"); has {
		a.Env = readTexts(env)
	}
	if config, has := fields.Get("config"); has {
		a.Config, _ = config.Text()
	}
	return a
}

func readAgent(n strictyaml.Place) string {
	name, ok := n.Word(Agents...)
	if ok && !slices.Contains(Agents, name) {
		n.Refuse(strictyaml.Quote(name)+" is not an agent that this build can run", "write one of "+strings.Join(Agents, ", ")+", one that speaks the Agent Client Protocol as {acp: [gemini, --acp]}, any other as {cli: {command: [program, argument]}}, or a program that speaks with the node as {exec: [program, argument]}")
	}
	return name
}

func readPrompt(prompt strictyaml.Place) string {
	text, ok := prompt.Text()
	if !ok {
		return ""
	}
	switch length := utf8.RuneCountInString(text); {
	case strings.TrimSpace(text) == "":
		prompt.Refuse("is empty", "write what the agent is to do")
	case length > MaxPrompt:
		prompt.Refuse(fmt.Sprintf("has %d characters; the limit is %d", length, MaxPrompt), "keep what every turn needs, and teach the seat the rest as skills")
	}
	return text
}

// readLearning reads who reflects on the seat's turns.
func (r *Role) readLearning(n strictyaml.Place) {
	const fix = "write {by: runner}, or {by: none} to turn reflection off"
	if isScalar(n) {
		n.Refuse("is not a map", fix)
		return
	}

	fields, ok := n.Fields("by")
	if !ok {
		return
	}
	by, ok := fields.Require("by", fix)
	if !ok {
		return
	}
	switch what, ok := by.Word("runner", "chat", "none"); {
	case !ok:
	case what == "none":
		r.NoReflection = true
	case what != "runner" && what != "chat":
		by.Refuse(strictyaml.Quote(what)+" cannot look back at a seat's turns", "write runner, chat for the model in the node file, or none to turn reflection off")
	case !r.Runner.Traits().Tools:
		n.Refuse(r.Runner.toolless()+" learns nothing", "remove learning, or give the seat a program")
	case what == "chat":
		r.ReflectsOnChat = true
	default:
		r.Reflects = true
	}
}

// isScalar reports whether n is a single value, such as false or off.
func isScalar(n strictyaml.Place) (found bool) {
	n.EachScalar(func(at strictyaml.Place, _ string) { found = found || at.Path() == n.Path() })
	return found
}

func readProgram(n strictyaml.Place) []string {
	program := readArgs(n)
	if program == nil {
		return nil
	}
	if len(program) == 0 {
		n.Refuse("names no program", "write [program, argument]")
	} else if list, _ := n.Values(MaxArgs); strings.TrimSpace(program[0]) == "" {
		list[0].Refuse("the program is empty", "write its path, or its name on the node's PATH")
	}
	return program
}

// readArgs reads the arguments of a program. It returns nil if they are not a list.
func readArgs(n strictyaml.Place) []string {
	list, ok := n.Values(MaxArgs)
	if !ok {
		return nil
	}
	args := make([]string, len(list))
	for i, one := range list {
		arg, ok := one.Scalar()
		switch {
		case !ok:
		case len(arg) > MaxArg:
			one.Refuse(fmt.Sprintf("is %d bytes, and at most %d are allowed", len(arg), MaxArg), "put it into a file")
		case strings.ContainsRune(arg, 0):
			one.Refuse("holds a zero byte, which no program can be given", "remove it")
		}
		args[i] = arg
	}
	return args
}

func readTimeout(n strictyaml.Place) time.Duration {
	d, ok := n.Duration()
	if ok && (d <= 0 || d > MaxTimeout) {
		n.Refuse(fmt.Sprintf("%s is not a timeout: it must be above zero and at most %s", strictyaml.ShortDuration(d), strictyaml.ShortDuration(MaxTimeout)),
			"write "+strictyaml.ShortDuration(DefaultTimeout)+", or what the longest turn needs")
	}
	return d
}
