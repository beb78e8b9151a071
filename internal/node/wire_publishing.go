package node

import (
	"context"
	"path/filepath"

	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// mirrorsDir is beside sandboxesDir.
const mirrorsDir = "_repositories"

// wirePublishing lets the jobs of the seats that this node holds push their work, and open pull requests.
func (n *Node) wirePublishing(issues coding.Issues, pollers *repository.Pollers, sandboxes *sandbox.Router) (coding.Repositories, module) {
	repositories := coding.Repositories{
		Issues: issues, Git: n.Git, Bundle: sandboxes.Bundle,
		Fence: func(handle string, epoch uint64) error { return n.host.Fence(handle, epoch) },
	}
	if n.Git != nil {
		return repositories, module{}
	}

	mirrors := &gitmirror.Mirrors{Token: pollers.Forges.Token}
	if n.SeatsDir != "" {
		mirrors.Dir = filepath.Join(n.SeatsDir, mirrorsDir)
	}
	repositories.Git = mirrors
	pollers.Unmatched = mirrors.Unmatched

	return repositories, module{loops: []task{mirrors.Run}, preflight: checkGit}
}

func checkGit(_ context.Context, role company.Role) (err error) {
	if role.Sandbox != nil && role.Sandbox.Repository != nil {
		_, err = gitmirror.FindGit()
	}

	return err
}
