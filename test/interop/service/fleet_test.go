package service_test

import (
	"encoding/base64"
	"flag"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

var (
	program  = flag.String("tenure", "", "absolute path of the program")
	examples = flag.String("examples", "", "absolute path of a copy of examples/frameworks, with its packages in .venv")
)

const (
	limit = 90 * time.Second // of each wait; shorter than the timeouts of the turn and the shop, so that those end none
	pause = trialsite.Pause

	adaToken   = "the-trials-token-of-ada"
	agentToken = "the-trials-token-of-the-agent"
)

// A fleet is three nodes, each with a replica of the event log.
type fleet struct {
	trialsite.Site
	nodes []*trialsite.Node
}

// startFleet writes the files that an operator would, and returns when all nodes are ready.
func startFleet(s trialsite.Site, company string) *fleet {
	s.Write("company.yaml", company)
	s.Write("ada.token", adaToken)
	s.Write("tokens", "ada:"+adaToken+" admin\n")
	s.Write("secrets/agent-token", agentToken)
	s.Write("secrets/callback", "whsec_"+base64.StdEncoding.EncodeToString([]byte("the trial's key for its callbacks")))

	nodes := s.StartFleet(trialsite.NodeOptions{AdminToken: adaToken, Settings: "secrets: {dir: secrets}\n"})

	return &fleet{Site: s, nodes: nodes}
}

// holder returns the node that holds the seat, and one that does not.
func (f *fleet) holder() (holder, other *trialsite.Node) {
	holder = f.Holder(f.nodes)
	next := slices.Index(f.nodes, holder) + 1
	return holder, f.nodes[next%len(f.nodes)]
}

// audit fails the test if `tenure audit` finds a violation.
func (f *fleet) audit() {
	cmd := f.Command(*program, "--addr", f.nodes[0].Addr, "audit")
	cmd.Env = append(cmd.Env, "TENURE_TOKEN_FILE=ada.token")
	report, err := launcher.Output(cmd)
	f.T.Log(report)
	f.Check(err)
}
