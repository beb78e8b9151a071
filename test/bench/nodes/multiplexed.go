package nodes

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// multiplexedHandler echoes each turn's mail after the wait that it names.
const multiplexedHandler = `
require('readline').createInterface({input: process.stdin}).on('line', async line => {
  const turn = JSON.parse(line);
  if (turn.type === 'cancel') return;
  const message = turn.events[0].data;
  if (message.wait) await new Promise(resolve => setTimeout(resolve, message.wait));
  console.log(JSON.stringify({type: 'done', run: turn.run, reply: message}));
});
`

// maxConversations is the concurrency of the role that is measured.
const maxConversations = 1000

// Multiplexed is Tenure with one role, whose one JavaScript program gets all turns. Every node hosts a replica of the
// event log. With profiles, a folder, the program must be one of BuildProfiled.
func Multiplexed(program, profiles string) System {
	return MultiplexedHandler("tenure", program, profiles, []string{"node", "-e", multiplexedHandler})
}

// MultiplexedHandler is Multiplexed with another handler's command, under another name.
func MultiplexedHandler(name, program, profiles string, handler []string) System {
	return multiplexed(name, program, profiles, handler, "")
}

// WithoutOpening is Multiplexed for a role that has runner.opening set to false.
func WithoutOpening(program, profiles string) System {
	s := multiplexed("no-opening", program, profiles, []string{"node", "-e", multiplexedHandler}, ", opening: false")
	s.Variant = true
	return s
}

// multiplexed adds keys to the role's runner.
func multiplexed(name, program, profiles string, handler []string, keys string) System {
	const format = "company: {name: Acme}\nroles:\n" +
		"  - {handle: %s, title: Clerk, kind: agent, concurrency: %d, runner: {keep_alive: 5m, multiplex: true, exec: %s%s}}\n"
	command, _ := json.Marshal(handler) // strings always encode
	return fleetSystem(name, program, profiles, fmt.Sprintf(format, Seat(0), maxConversations, command, keys), postMail)
}

// postMail returns when the node has the record of the completed turn.
func postMail(ctx context.Context, n *node, client *http.Client, conversation, id, body string) error {
	url := n.api.Addr() + "/seats/" + Seat(0) + "/mail?wait=50s&conversation=" + conversation
	text, err := roundTrip(ctx, client, url, n.api.Token, id, body)
	if err != nil {
		return err
	}
	var answer struct{ Completion struct{ Outcome string } }
	if err := json.Unmarshal(text, &answer); err != nil || answer.Completion.Outcome != "done" {
		return fmt.Errorf("mail %s was not completed: %s", id, text)
	}
	return nil
}
