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
	Home    subprocess.Home  // its All are what the server may change
	User    *subprocess.User // nil for the node's
	SeatDir string           // replaces company.SeatDir
}

// PlaceServer makes the folders of one of a role's servers in the seat's folder. user runs the role's programs.
//
// A server may have secrets that an isolated agent must not get, and it loads code from its HOME and working directory.
// So it gets folders of its own, and a group that closes these and its process to an agent of the same user.
func PlaceServer(seat subprocess.Folder, role company.Role, s company.ToolServer, user *subprocess.User) (Place, error) {
	shared := sharedFolder(seat)
	shared.Home = role.Confine
	home, err := shared.Open(user)
	p := Place{Home: home, User: user, SeatDir: home.Work}
	if err != nil || s.URL != "" || !role.KeepsServersApart() {
		return p, err
	}
	if user != nil {
		p.User = user.Apart()
	}
	if p.Home, err = ownFolder(seat, s.Name).Open(p.User); err == nil && s.UsesSeatDir() {
		p.Home.All = append(p.Home.All, p.SeatDir)
	}
	return p, err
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
