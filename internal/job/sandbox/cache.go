package sandbox

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	keepUnusedCache = 7 * 24 * time.Hour
	// measureAtStart is how long the measuring of its cache may delay a launch.
	measureAtStart = 2 * time.Second
	// currentLink, in a role's folder, leads to the cache that new launches get.
	currentLink = "current"
	// npmCache is the one variable whose program reads it in any letter case.
	npmCache = "npm_config_cache"
)

// cacheFolders maps the variables of a launch to folders in its cache. The programs create these themselves.
var cacheFolders = map[string]string{
	"JOB_CACHE": "", "GOCACHE": "go-build", "GOMODCACHE": "go-mod", npmCache: "npm", "PIP_CACHE_DIR": "pip", "UV_CACHE_DIR": "uv", "CARGO_HOME": "cargo",
}

// caches keeps the folders of sandbox.cache. Each role has a folder with its current cache, and with the earlier ones that
// launches still use. All state is on disk:
//
//  1. A launch has a shared flock on its cache: first through the node, and then through its keeper, which outlives the node.
//  2. Only the current cache gets new launches, and no other becomes current again.
//  3. A cache is deleted only under an exclusive flock, and when it is not current.
//  4. Commands get only a folder inside a cache. The node measures and deletes what is in there, and follows no link.
//  5. A cache's time of modification is when a launch last began or ended.
//  6. A cache's name says after which erasure it was made. It stops being current at the next one that concerns its role.
type caches struct {
	dir, dataDir string
	remove       func(dir string)
	erased       func(ctx context.Context, seat string) (uint64, error) // see LocalConfig
	mu           sync.Mutex                                             // held while a currentLink is read or changed, and until the flock that follows is taken
}

// roleFolder returns where the caches of a launch's role are. Another repository or user has others.
func (c *caches) roleFolder(ref Ref, user *subprocess.User) string {
	uid := os.Geteuid()
	if user != nil {
		uid = int(user.UID)
	}

	url := ""
	if ref.Spec.Repository != nil {
		url = ref.Spec.Repository.URL
	}

	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d", ref.Seat, url, uid))

	return filepath.Join(c.dir, fmt.Sprintf("%s-%x", ref.Seat, sum[:12]))
}

// currentCache returns the cache that a role's new launches get, or "" if there is none.
func currentCache(role string) string {
	name, unread := os.Readlink(filepath.Join(role, currentLink))
	if _, missing := os.Stat(filepath.Join(role, name)); unread != nil || missing != nil {
		return ""
	}

	return filepath.Join(role, name)
}

// attach gives a launch its role's cache, if it has one. Call release once the keeper has started, or failed to.
func (c *caches) attach(ctx context.Context, plan *launchPlan) (release func(), err error) {
	if plan.Ref.Spec.Cache == 0 {
		return func() {}, nil
	}

	role := c.roleFolder(plan.Ref, plan.User)
	prefix, err := c.retireErased(ctx, role)
	if err != nil {
		return nil, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	cache, shared, err := c.open(role, prefix, plan.User)
	if err == nil {
		release, err = useCache(cache)
	}
	if err != nil {
		return nil, fmt.Errorf("the role's cache cannot be made: %w; mend that on the node, or remove sandbox.cache from the role", err)
	}

	plan.Cache = cache
	plan.Env = append(plan.Env, cacheVariables(shared, plan.Ref.Spec.Env)...)
	if plan.Confined != nil {
		plan.Confined.Own = append(slices.Clip(plan.Confined.Own), shared)
	}

	return release, nil
}

// open returns a role's current cache, which it creates if needed, and the folder in there that the user's commands share.
func (c *caches) open(role, prefix string, user *subprocess.User) (cache, shared string, err error) {
	if cache = currentCache(role); cache == "" {
		if cache, err = newCache(role, prefix); err != nil {
			return "", "", err
		}
	}

	home, err := subprocess.Folder{Path: cache, Below: c.dataDir, Tmp: "cache", Group: true}.Open(user)
	if err != nil {
		return "", "", err
	}

	// A command that is not confined may have put a link there, and any may have changed the folder's mode.
	if info, err := os.Lstat(home.Tmp); err != nil || !info.IsDir() {
		return "", "", errors.Join(err, fmt.Errorf("%s is not a folder, so remove it", home.Tmp))
	}

	return cache, home.Tmp, os.Chmod(home.Tmp, 0o700)
}

// newCache creates an empty cache, and makes it the role's current one.
func newCache(role, prefix string) (string, error) {
	if err := os.MkdirAll(role, 0o700); err != nil {
		return "", err
	}

	cache, err := os.MkdirTemp(role, prefix)
	if err != nil {
		return "", err
	}

	link := filepath.Join(role, currentLink)
	_ = os.Remove(link) // it is left if somebody has deleted its cache

	return cache, os.Symlink(filepath.Base(cache), link)
}

// cacheVariables returns the variables that name a cache's folders, except for those that the role sets itself.
func cacheVariables(shared string, own map[string]string) []string {
	vars := map[string]string{}
	for name, folder := range cacheFolders {
		vars[name] = filepath.Join(shared, folder)
	}

	for name := range own {
		if strings.EqualFold(name, npmCache) {
			name = npmCache
		}
		delete(vars, name)
	}

	return assignments(vars)
}

// useCache keeps a cache from being deleted until release is called, or this process ends.
func useCache(cache string) (release func(), err error) {
	lock := folderLock(cache)
	if locked, err := lock.TryRLock(); err != nil || !locked {
		return nil, fmt.Errorf("lock %s: %w", cache, cmp.Or[error](err, syscall.EWOULDBLOCK))
	}

	return func() {
		_ = os.Chtimes(cache, time.Time{}, time.Now()) // at worst, the cache is deleted early
		_ = lock.Close()
	}, nil
}

// folderLock returns the lock on a folder, which is not taken yet.
func folderLock(dir string) *flock.Flock { return flock.New(dir, flock.SetFlag(os.O_RDONLY)) }

// retireFullCache gives the role's new launches an empty cache if the current one is too large. If ctx ends first, that one stays.
func (l *Local) retireFullCache(ctx context.Context, ref Ref) {
	user, err := user(ref.Spec)
	if ref.Spec.Cache == 0 || err != nil {
		return
	}

	if cache := currentCache(l.caches.roleFolder(ref, user)); cache != "" {
		tooLarge := measure(ctx, cache, ref.Spec.Cache)
		if tooLarge != nil && ctx.Err() == nil && l.caches.retire(cache) {
			l.Log.Warn("sandbox_cache_emptied", "seat", ref.Seat, "why", tooLarge)
		}
	}
}

// measure returns an error unless all that is in a cache is known to fit into limit bytes.
func measure(ctx context.Context, cache string, limit int64) error {
	room := limit

	return filepath.WalkDir(cache, func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) { // other launches are still at work
			return nil
		}
		if err != nil {
			return fmt.Errorf("it cannot be measured: %w", errors.Unwrap(err)) // without the path, which may have a secret
		}

		// Small files take more than their length, and some file systems count the blocks of new ones late.
		const blockSize = 512
		if room -= max(info.Size(), info.Sys().(*syscall.Stat_t).Blocks*blockSize); room < 0 {
			return fmt.Errorf("it has more than the %d bytes of sandbox.cache", limit)
		}

		return ctx.Err()
	})
}

// retire gives no further launch this cache, and reports whether it was current. That needs no room on the disk.
func (c *caches) retire(cache string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	role := filepath.Dir(cache)

	return currentCache(role) == cache && os.Remove(filepath.Join(role, currentLink)) == nil
}

// retireErased retires a role's current cache if an erasure has concerned the role since it was made. It returns how the name
// of a new cache begins.
func (c *caches) retireErased(ctx context.Context, role string) (prefix string, err error) {
	var erasure uint64
	if c.erased != nil {
		seat, _, _ := strings.CutLast(filepath.Base(role), "-")
		if erasure, err = c.erased(ctx, seat); err != nil {
			return "", fmt.Errorf("find out whether the role's cache has an erased customer's data: %w", err)
		}
	}
	if erasure == 0 {
		return "", nil
	}

	prefix = fmt.Sprintf("after-%d-", erasure)
	isErased := func(cache string) bool { return cache != "" && !strings.HasPrefix(filepath.Base(cache), prefix) }
	if cache := currentCache(role); isErased(cache) && !c.retire(cache) && isErased(currentCache(role)) {
		return "", fmt.Errorf("%s may have an erased customer's data, and cannot be replaced; remove it by hand", cache)
	}

	return prefix, nil
}

// DropErasedCaches deletes the caches that may have an erased customer's data. One that is in use goes when its launches end.
func (l *Local) DropErasedCaches(ctx context.Context) (err error) {
	for _, role := range foldersIn(l.CacheDir) {
		_, failed := l.caches.retireErased(ctx, role)
		err = errors.Join(err, failed)
	}
	l.sweepCaches(ctx)

	return err
}

// sweepCaches deletes the caches that are not needed any more. That can take minutes, so a node that stops does not wait for it.
// The deletion then ends with the process, and the next sweep deletes the rest.
func (l *Local) sweepCaches(ctx context.Context) {
	unneeded := map[string]*flock.Flock{}
	for _, role := range foldersIn(l.CacheDir) {
		maps.Copy(unneeded, l.caches.lockUnneeded(role))
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		for cache, lock := range unneeded {
			l.caches.remove(cache)
			if _, err := os.Lstat(cache); !errors.Is(err, os.ErrNotExist) && ctx.Err() == nil {
				l.Log.Warn("sandbox_sweep_failed", "err", cache+" cannot be removed; remove it by hand")
			}
			_ = lock.Close()
		}
	}()

	select {
	case <-done:
	case <-ctx.Done():
	}
}

// lockUnneeded returns a role's caches that no launch uses or will get, each with its exclusive lock.
func (c *caches) lockUnneeded(role string) map[string]*flock.Flock {
	c.mu.Lock()
	defer c.mu.Unlock()

	unneeded := map[string]*flock.Flock{}
	for _, cache := range foldersIn(role) {
		isCurrent := cache == currentCache(role)
		if info, err := os.Stat(cache); err != nil || (isCurrent && time.Since(info.ModTime()) < keepUnusedCache) {
			continue
		}

		lock := folderLock(cache)
		if locked, err := lock.TryLock(); err != nil || !locked {
			continue
		}
		if isCurrent && os.Remove(filepath.Join(role, currentLink)) != nil {
			_ = lock.Close()
			continue
		}
		unneeded[cache] = lock
	}

	_ = os.Remove(role) // only if it is empty

	return unneeded
}

// foldersIn returns the paths of the folders in dir, without links to folders.
func foldersIn(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // it does not exist before the first launch
	for _, entry := range entries {
		if entry.IsDir() {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}

	return paths
}
