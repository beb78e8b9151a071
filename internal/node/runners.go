package node

import (
	"cmp"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/service"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/transcript"
)

// runners makes what runs the turns of seats.
type runners struct {
	n           *Node
	transcripts *transcript.Transcripts
	providers   *provider.Pool
	services    *service.Pool
	programs    *program.Programs
}

// constructors make the runners of each kind, by the kind's key in package runners.
var constructors = map[string]func(runners, company.Role) runner.Runner{
	"exec":    runners.execRunner,
	"agent":   runners.cliRunner,
	"cli":     runners.cliRunner,
	"acp":     runners.acpRunner,
	"service": runners.serviceRunner,
	"sandbox": runners.sandboxRunner,
	"model":   runners.modelRunner,
	"echo":    func(runners, company.Role) runner.Runner { return runner.Echo{} },
}

// of returns what runs the turns of a seat, as the company says.
func (r runners) of(role company.Role) runner.Runner {
	if construct, ok := constructors[role.Runner.Traits().Key]; ok {
		return construct(r, role)
	}
	return runner.Echo{} // the role has no runner
}

// ofDraft returns the runner of a role that is not applied. Its models leave no breakers in the node's pool.
func (r runners) ofDraft(role company.Role) runner.Runner {
	r.providers = r.providers.Aside(r.n.company)

	return r.of(role)
}

// program returns how the role's program is run, without naming it.
func (r runners) program(role company.Role) program.Exec {
	exec := program.Exec{
		Env: r.n.env(role), Dir: role.Dir, Folder: folderOf(r.n.SeatsDir, role.Handle), Limits: subprocess.Limits(role.Limits),
		Log: r.n.Log, Mark: r.n.mark(), Transcript: r.transcripts, Sessions: role.Runner.SessionSize > 0,
		Isolation: r.n.isolation().Role(role),
	}
	if role.Network != nil {
		exec.Network = &program.Egress{Hosts: role.Network.Hosts, Fence: func(seat string, epoch uint64) error { return r.n.host.Fence(seat, epoch) }}
	}
	return exec
}

func (r runners) execRunner(role company.Role) runner.Runner {
	exec := r.program(role)
	exec.Program, exec.Timeout = role.Runner.Exec.Program, role.Runner.Exec.Timeout
	if spec := role.Runner.Exec; spec.Proxied() {
		exec.Env = r.withModel(exec.Env, spec)
		exec.Model = program.Model{Gateway: r.n.Gateway, Transport: cmp.Or(r.providers.Transport, provider.Transport()), Journal: spec.Journal}
	}

	return r.keptIfAsked(role, exec)
}

func (r runners) cliRunner(role company.Role) runner.Runner {
	agent := role.Runner.Agent
	exec := r.inSlots(role, r.program(role))
	kind, task := program.CLIKinds[agent.Name], agent.Prompt+howTurnsWork+whoseTools
	if agent.Name == company.OtherAgent {
		kind = program.OtherCLI(agent.Command, agent.Env, agent.Config)
		task = agent.Prompt + howTurnsWork
	}
	task += aboutDocuments(role) + whereItWorks(r.n.company(), role)
	exec.Program, exec.Timeout = kind.Program[:1], agent.Timeout
	return program.CLI{Exec: exec, Kind: kind.ForSeat(agent.Args), Task: task, Gateway: r.n.Gateway}
}

func (r runners) acpRunner(role company.Role) runner.Runner {
	agent := role.Runner.Agent
	exec := r.inSlots(role, r.program(role))
	exec.Program, exec.Timeout = agent.Command, agent.Timeout
	return program.ACP{
		Exec: exec, Task: agent.Prompt + howTurnsWork + whoseToolsOverACP + aboutDocuments(role) + whereItWorks(r.n.company(), role), Permit: role.Runner.Permit(),
		Gateway: r.n.Gateway,
	}
}

// whoseToolsOverACP names no prefix, because each agent has its own.
const whoseToolsOverACP = ` The tools meant here are those of the MCP server "seat". Nobody sees what you ask or say with a tool
of your own, and nothing that you schedule with one outlasts this turn. Give your answer as your last message, or to that
server's tool submit.`

func (runners) sandboxRunner(role company.Role) runner.Runner {
	prompt, _ := role.Runner.Settings().(string)
	return jobhost.Runner{Prompt: prompt}
}

func (r runners) modelRunner(role company.Role) runner.Runner {
	model := modelOf(r.n.company(), role, r.providers)
	model.Log = r.n.Log
	return model
}

func modelOf(c company.Company, role company.Role, providers *provider.Pool) model.Model {
	m := role.Runner.Model
	made := model.Model{Models: providers.Chain(role.Runner.Models()), Review: m.Review, History: m.HistoryTokens(), Timeout: m.Timeout}
	if m.Style == company.StyleChat {
		made.Task = chatTask(c, role)
		made.ChatStyle = true
	} else {
		made.Task = m.Prompt + howTurnsWork + aboutDocuments(role) + whereItWorks(c, role)
	}
	return made
}
