package review

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const (
	// checkTimeout is how long a node checks seats, and askTimeout how long its answer is waited for.
	checkTimeout = 6 * time.Second
	askTimeout   = checkTimeout + 2*time.Second
	// listTimeout is the part of checkTimeout in which MCP servers can list their tools.
	listTimeout = checkTimeout / 2
	// maxMessage bounds a node's reason or a list of settings, in bytes.
	maxMessage = 500
)

var errTooLarge = errors.New("the file is too large to send to other nodes")

// A Question asks a node about some seats of a file.
type Question struct {
	Document []byte   `json:"document"` // packed
	Handles  []string `json:"handles"`
	Secrets  []string `json:"secrets,omitempty"` // names of secrets that the node is to try to read
}

// An Answer has what the node has found out in time, by handle. Of other seats, nothing is known.
type Answer struct {
	Seats map[string]Checked `json:"seats"`
	// Tools has the tools of the MCP servers that the file leaves as they are, by handle and server. Only a holder has any.
	Tools map[string]map[string][]string `json:"tools,omitempty"`
	Err   error                          `json:"-"` // set by the asker if no answer came

	Secrets map[string]Checked `json:"secrets,omitempty"` // by name
}

// Checked is what one node has found out about one seat or secret.
type Checked struct {
	Lacks string `json:"lacks,omitempty"` // why it cannot run the seat, or read the secret; "" if it can
}

// whySilent says why the answer lacks a seat. It follows the node's name in a sentence.
func (a Answer) whySilent() string {
	switch {
	case a.Err == nil:
		return "did not finish its check in time"
	case errors.Is(a.Err, errTooLarge):
		return "was not asked, because " + a.Err.Error()
	}

	return "did not answer (" + a.Err.Error() + ")"
}

// Local answers questions about this node.
type Local struct {
	// Company returns the company in force here.
	Company func() company.Company
	// Check returns what this node lacks to run a role. It must start nothing.
	Check func(context.Context, company.Role) error
	// Listed returns the names of the tools of a seat's servers, if this node holds the seat and can list them now.
	Listed func(ctx context.Context, handle string) []string
	// Secret reads one of this node's secrets.
	Secret func(ctx context.Context, name string) (string, error)
}

// Answer checks as many of the seats as it has time for.
func (l Local) Answer(ctx context.Context, q Question) (Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	document, err := company.Unpack(q.Document)
	if err != nil {
		return Answer{}, err
	}
	draft, err := company.ParseApplied("", document)
	if err != nil {
		return Answer{}, err
	}

	answer := Answer{Seats: map[string]Checked{}, Tools: l.listTools(ctx, draft, q.Handles)}
	for _, handle := range q.Handles {
		role, _ := draft.Role(handle)
		var found Checked
		if err := l.Check(ctx, withoutArguments(role)); err != nil {
			found.Lacks = events.Shorten(err.Error(), maxMessage)
		}

		if ctx.Err() != nil { // a slow vault does not show that a secret is missing
			break
		}
		answer.Seats[handle] = found
	}

	answer.Secrets = l.checkSecrets(ctx, q.Secrets)

	return answer, nil
}

// withoutArguments drops the arguments of the runner's program. No check needs them, and its error would quote them, with any
// credential that the diff hides.
func withoutArguments(role company.Role) company.Role {
	for _, command := range []*[]string{&role.Runner.Exec.Program, &role.Runner.Agent.Command} {
		*command = (*command)[:min(len(*command), 1)]
	}

	return role
}

// listTools asks for all seats at once, so that a slow server holds up only its own seat.
func (l Local) listTools(ctx context.Context, draft company.Company, handles []string) map[string]map[string][]string {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	var (
		listing sync.WaitGroup
		mu      sync.Mutex // guards tools
	)
	tools := map[string]map[string][]string{}
	for _, handle := range handles {
		role, _ := draft.Role(handle)
		operations, _ := knownTools(role, nil)
		if len(unmatched(role, operations)) == 0 { // no entry needs an MCP tool
			continue
		}

		listing.Go(func() {
			kept := l.keptTools(ctx, role)

			mu.Lock()
			defer mu.Unlock()
			tools[handle] = kept
		})
	}
	listing.Wait()

	return tools
}

func (l Local) keptTools(ctx context.Context, role company.Role) map[string][]string {
	inForce, _ := l.Company().Role(role.Handle)
	listed := l.Listed(ctx, role.Handle)

	tools := map[string][]string{}
	for _, server := range role.Servers {
		if len(server.Operations) > 0 || !keepsServer(inForce, role, server) {
			continue
		}
		for _, name := range listed {
			if strings.HasPrefix(name, server.Name+"__") {
				tools[server.Name] = append(tools[server.Name], name)
			}
		}
	}

	return tools
}
