package isolation

import (
	"os"
	"path/filepath"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// serversDir is where a seat's folder has one for each server that is kept from its agent.
const serversDir = "servers"

// A Place is where an MCP server runs, and as whom.
type Place struct {
	Home    subprocess.Home
	Own     []string         // what the server may change
	User    *subprocess.User // nil for the node's
	SeatDir string           // replaces company.SeatDir
}

// PlaceServer makes the folders of one of a role's servers in the seat's folder. user runs the role's programs.
//
// A server may have secrets that an isolated agent must not get, and it loads code from its HOME and working directory.
// So it gets folders of its own, and a group that closes these and its process to an agent of the same user.
func PlaceServer(seat subprocess.Folder, role company.Role, s company.ToolServer, user *subprocess.User, confined bool) (Place, error) {
	shared := sharedFolder(seat)
	shared.Home = confined
	home, err := shared.Open(user)
	if err != nil {
		return Place{}, err
	}
	p := Place{Home: home, Own: home.All(), User: user, SeatDir: home.Work}
	if s.URL != "" || !keepsApart(role, confined) {
		return p, nil
	}
	if user != nil {
		p.User = user.Apart()
	}
	if p.Home, err = ownFolder(seat, s.Name).Open(p.User); err != nil {
		return Place{}, err
	}
	p.Own = p.Home.All()
	if s.UsesSeatDir() {
		p.Own = append(p.Own, p.SeatDir)
	}

	return p, nil
}

// keepsApart reports whether the role is isolated and has a program that could otherwise reach its servers. A confined
// sandbox cannot: it has folders and processes of its own.
func keepsApart(r company.Role, confined bool) bool {
	if r.Runner.Traits().Program {
		return confined || r.User != ""
	}

	return r.User != "" && r.Sandbox != nil && r.Sandbox.Local()
}

// EmptyServerFolders is subprocess.Folder.Empty for all servers of a seat.
func EmptyServerFolders(seat subprocess.Folder) (old []string) {
	old = sharedFolder(seat).Empty()
	servers, _ := os.ReadDir(filepath.Join(seat.Path, serversDir)) // most seats have none
	for _, s := range servers {
		old = append(old, ownFolder(seat, s.Name()).Empty()...)
	}
	return old
}

func sharedFolder(seat subprocess.Folder) subprocess.Folder {
	seat.Tmp = "tmp-servers"
	return seat
}

func ownFolder(seat subprocess.Folder, server string) subprocess.Folder {
	return subprocess.Folder{Path: filepath.Join(seat.Path, serversDir, server), Below: seat.Below, Tmp: "tmp", Home: true, Group: true}
}
