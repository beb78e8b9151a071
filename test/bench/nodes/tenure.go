package nodes

import (
	"context"
	"errors"
	"path/filepath"
	"time"
)

// Tenure is one node of the program as it comes, with its own broker, asked through its
// API.
func Tenure(program string) Peer { return tenure("tenure", program, echoRunner) }

const echoRunner = "{echo: {}}"

func tenure(name, program, runner string) Peer {
	return Peer{Name: name, Start: func(ctx context.Context, dir string) (*Running, error) {
		doc, err := company(dir, PeerSeats, runner)
		if err != nil {
			return nil, err
		}
		n, err := start(ctx, program, filepath.Join(dir, "data"), "--company", doc)
		if err != nil {
			return nil, err
		}
		if _, err := n.established(ctx, time.Now(), PeerSeats); err != nil {
			n.Kill()
			return nil, err
		}
		return &Running{Send: n.send, Processes: []int{n.Cmd.Process.Pid}, Stop: n.Kill}, nil
	}}
}

// send returns when the node has the record of the completed turn.
func (n *node) send(ctx context.Context, seat, id string) error {
	const mutation = `mutation($h:ID!,$id:ID!){sendMessage(handle:$h,type:"task_assigned",data:{text:"hello"},id:$id,wait:"PT50S"){completion{outcome}}}`
	answer, err := ask[struct {
		SendMessage struct{ Completion *struct{ Outcome string } }
	}](ctx, n, mutation, map[string]any{"h": seat, "id": id})
	if err == nil && (answer.SendMessage.Completion == nil || answer.SendMessage.Completion.Outcome != "done") {
		err = errors.New("mail " + id + " to " + seat + " was not completed")
	}
	return err
}
