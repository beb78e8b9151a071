package node

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// agents is what turns ask the node: which program runs a seat's turns, and what the tools
// about other seats do.
type agents struct{ n *Node }

// Agent implements turn.Agents.
func (a agents) Agent(handle string) (turn.Agent, error) {
	c, _ := a.n.roster.Current()
	role, ok := c.Role(handle)
	if !ok || role.Kind != company.Agent {
		return turn.Agent{}, fmt.Errorf("the company has no agent on seat %q", handle)
	}
	return turn.Agent{ID: company.AgentID(c.Name, handle), Runner: a.n.Runner(role), Acts: role.Runner.Acts, Again: role.Again, LeaseTTL: role.LeaseTTL}, nil
}

// maxColleagues is how many colleagues a seat is told of.
const maxColleagues = 100

func (a agents) place(handle string) (p knowledge.Job, known bool) {
	c, _ := a.n.roster.Current()
	return placeIn(c, handle)
}

// placeIn is what a seat is told of its place in the company.
func placeIn(c company.Company, handle string) (p knowledge.Job, known bool) {
	role, known := c.Role(handle)
	p.Company, p.Title = c.Name, role.Title
	p.Colleagues = slices.Grow(p.Colleagues, min(max(len(c.Roles)-1, 0), maxColleagues))
	for i := range c.Roles {
		r := &c.Roles[i]
		if len(p.Colleagues) == maxColleagues {
			p.Others = len(c.Roles) - 1 - maxColleagues
			break
		}
		if r.Handle != handle {
			p.Colleagues = append(p.Colleagues, knowledge.Colleague{Handle: r.Handle, Title: r.Title, Human: r.Kind == company.Human})
		}
	}
	return p, known
}

// send sends mail that a turn makes. The company says which seats there are, not the node, which
// runs only some of them and may be on an older revision.
func (a agents) send(ctx context.Context, mail events.Mail) error {
	if refused := a.n.roster.Addressable(mail.Handle); refused != nil {
		there, err := a.n.shell.HasSeat(ctx, mail.Handle)
		if err != nil {
			return err
		}
		if !there {
			return fmt.Errorf("refused: %w", refused)
		}
	}
	_, err := a.n.shell.Send(ctx, mail)
	return err
}

// seatStatus is what the tool of that name answers.
func (a agents) seatStatus(ctx context.Context, handle string) (any, error) {
	var status struct {
		Seat   string `json:"seat"`
		State  string `json:"state"`
		Title  string `json:"title,omitempty"`
		Holder string `json:"holder,omitempty"`
		Epoch  uint64 `json:"epoch,omitempty"`
	}
	err := a.n.Views.View(func(v projections.View) error {
		seat, found, err := v.Seat(handle)
		if err != nil || !found {
			return err
		}
		status.Seat, status.State, status.Title = handle, string(seat.State()), seat.Title
		if seat.Holder == nil {
			return nil
		}
		switch answers(a).Liveness(seat.Holder.Owner) { // the log does not say that a holder died
		case events.Live:
			status.Holder, status.Epoch = seat.Holder.NodeID(), seat.Holder.Epoch
		case events.Lapsed:
			seat.Holder = nil
			status.State = string(seat.State())
		default:
			status.State = string(model.SeatStateUnknown)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if status.Seat == "" { // the log may have a newer revision than this node has read
		there, err := a.n.shell.HasSeat(ctx, handle)
		if err != nil {
			return nil, err
		}
		if !there {
			return nil, errcode.New(errcode.UnknownSeat, "%s refused: there is no seat %q", tool.NameSeatStatus, handle)
		}
		status.Seat, status.State = handle, string(model.SeatStateUnknown)
	}
	return status, nil
}

// folderOf is where the programs of a seat have theirs.
func folderOf(seats, handle string) subprocess.Folder {
	return subprocess.Folder{Path: filepath.Join(seats, handle), Below: filepath.Dir(seats)}
}

// mark is what the programs of this process carry.
func (n *Node) mark() subprocess.Mark {
	return subprocess.Mark{DataDir: n.DataDir, Incarnation: string(n.self), Started: n.Started}
}
