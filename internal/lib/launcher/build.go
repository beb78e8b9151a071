package launcher

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// Source returns the folder of the product's module. The caller may belong to another module that requires it.
func Source(ctx context.Context) (string, error) {
	dir, err := Output(exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/seat-tenure/tenure"))
	return strings.TrimSpace(dir), err
}

// Build builds the program into dir, with further flags of go build, and returns its path.
// It leaves out the information for debuggers, which takes long to link. Stacks and profiles do not need it.
func Build(ctx context.Context, dir string, flags ...string) (program string, err error) {
	source, err := Source(ctx)
	if err != nil {
		return "", err
	}
	program, err = filepath.Abs(filepath.Join(dir, "tenure"))
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"build", "-buildvcs=false", "-ldflags=-w", "-o", program}, flags, []string{"./cmd/tenure"})...)
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off") // shares what `make build` compiled
	_, err = Output(cmd)
	return program, err
}
