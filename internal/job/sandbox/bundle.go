package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
	"github.com/seat-tenure/tenure/internal/lib/durable"
)

const (
	// bundleFile has the commits of a launch. The wrapper writes it into the temporary directory. The keeper copies it to
	// controlDir, where it can no longer change.
	bundleFile = wrapper.BundleFile
	maxBundle  = wrapper.MaxBundle
)

// ErrBundleLost says that the commits of a launch cannot be had any more.
var ErrBundleLost = errors.New("the sandbox with the command's work was lost")

var errBundleTooLarge = fmt.Errorf("the commits take more than %d MiB; list generated files in .gitignore", maxBundle>>20)

// keepBundle copies the command's bundle to dir. All processes of the command have ended.
func (k *keeper) keepBundle(dir string) error {
	f, err := k.openFile(bundleFile)
	if err != nil {
		return errors.New("the sandbox left no regular file with its commits")
	}
	defer f.Close()

	data, err := io.ReadAll(io.LimitReader(f, maxBundle+1))
	if err != nil {
		return err
	}
	if len(data) > maxBundle {
		return errBundleTooLarge
	}

	return durable.WriteFile(filepath.Join(dir, bundleFile), data)
}

// Bundle fetches the commits of a launch that has exited from its host. It is empty if the command has made none. A host that is
// away gets as long to return as it would while the command runs.
func (r *Router) Bundle(ctx context.Context, ref Ref) (bundle []byte, _ error) {
	if ended, _ := StopAfter(ref, r.Absence(ctx, ref), r.LeaseTTL); ended {
		return nil, ErrBundleLost
	}

	for len(bundle) <= maxBundle {
		chunk, err := r.Read(ctx, ref, BundleFile, int64(len(bundle)))
		bundle = append(bundle, chunk.Data...)
		switch {
		case err != nil:
			return nil, fmt.Errorf("fetch the commits from %s: %w", r.node(ref), err)
		case chunk.Lost:
			return nil, ErrBundleLost
		case chunk.Last():
			return bundle, nil
		}
	}

	return nil, errBundleTooLarge
}
