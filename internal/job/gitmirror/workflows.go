package gitmirror

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// workflowRefusal is what GitHub says to an app or a token without the right to change workflows. It also says so about a branch
// that only lacks the base branch's newest ones.
var workflowRefusal = lazy.Regexp(`^\[remote rejected\] \(refusing to allow .* to create or update `)

// explainWorkflows returns the error for such a refusal.
func (s *stage) explainWorkflows(ctx context.Context, reason string) error {
	if s.push.Old == "" && s.onlyBehind(ctx) { // an existing branch would be as far behind in another launch
		return fmt.Errorf("%w: %w", ErrRejected, ErrBehind)
	}

	return fmt.Errorf("%w: %s. If the branch is only behind the base branch's workflows, merge the base branch into it. Otherwise "+
		"change the workflow yourself, or let the bot change workflows. Then write a comment", ErrRejected, reason)
}

// onlyBehind reports whether the base branch is known to have changed its workflows since the work has left it, while the work has not.
func (s *stage) onlyBehind(ctx context.Context) bool {
	fork, _, err := s.ask(ctx, "merge-base", s.push.New, s.base)
	if err != nil || fork == "" {
		return false
	}

	var folders []string
	for _, commit := range []string{fork, s.push.New, s.base} {
		folder, err := s.run(ctx, "ls-tree", commit, "--", ".github/workflows")
		if err != nil {
			return false
		}
		folders = append(folders, folder)
	}

	return folders[1] == folders[0] && folders[2] != folders[0]
}
