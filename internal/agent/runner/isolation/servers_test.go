package isolation_test

import (
	"os"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestServersShareOnlyWhatTheCompanyAsksFor(t *testing.T) {
	seat := subprocess.Folder{Path: t.TempDir()}
	c, err := company.Parse("", []byte("company: {name: A}\nroles: [{handle: a, runner: {exec: [a]}}]"))
	if err != nil {
		t.Fatal(err)
	}
	work, agent := seat.Path+"/work", c.Roles[0].Runner
	shop := company.ToolServer{Name: "shop", Command: []string{"shop"}}
	desk := company.ToolServer{Name: "desk", Command: []string{"desk"}, Env: map[string]string{"ROOT": company.SeatDir}}
	for name, c := range map[string]struct {
		role    company.Role
		server  company.ToolServer
		worksIn string
		shares  bool
	}{
		"not isolated":     {role: company.Role{Runner: agent}, server: shop, worksIn: work, shares: true},
		"no agent":         {role: company.Role{Runner: company.RunnerSpec{Echo: true}}, server: shop, worksIn: work, shares: true},
		"confined":         {role: company.Role{Runner: agent}, server: shop, worksIn: seat.Path + "/servers/shop/work"},
		"given the folder": {role: company.Role{Runner: agent}, server: desk, worksIn: seat.Path + "/servers/desk/work", shares: true},
	} {
		p, err := isolation.PlaceServer(seat, c.role, c.server, nil, name != "not isolated")
		if err != nil || p.Home.Work != c.worksIn || p.SeatDir != work || slices.Contains(p.Own, work) != c.shares {
			t.Fatalf("%s: got %+v, %v", name, p, err)
		}
		if err := p.Home.Write("left", nil); err != nil {
			t.Fatal(err)
		}
		isolation.EmptyServerFolders(seat)
		if left, err := os.ReadDir(p.Home.Tmp); err != nil || len(left) > 0 {
			t.Errorf("%s: the temporary folder has %v, %v", name, left, err)
		}
	}
}
