package badgerstore

import (
	"fmt"
	"log/slog"
	"math"
	"strings"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
)

// Bounds of one store.
const (
	memTable    = 16 << 20 // bytes; Badger bounds a transaction by 15 % of it
	tableSize   = 8 << 20  // bytes; each table keeps a file open
	valueLog    = 1 << 20  // bytes, the least there is: no row is large enough to go there
	maxRebuilds = 3        // in one process; a disk that damages more is not to be trusted
	maxWaiters  = 10_000   // calls of AwaitCompletion at once
	trimStep    = 500      // rows dropped in one step after their stream dropped them
	trimSteps   = 20       // steps after one batch
)

// Options configure a store. The zero value of a field takes its default.
type Options struct {
	// Fleet is the fleet's stream prefix. A store of another fleet is rebuilt.
	Fleet string
	// Streams are those that will be followed: FLEET, WORK and DEAD by default.
	// Ready waits for all of them; rows of others are not served.
	Streams []events.Stream
	Logger  *slog.Logger
	// LockWait is how long Open waits for a predecessor to let go of the
	// directory (default 10 s).
	LockWait time.Duration
	// MinFree is how many bytes of disk must be left for the store to write
	// (default 256 MiB).
	MinFree uint64
	// RetryMin and RetryMax bound the pauses after a log that does not answer
	// (default 100 ms, doubled up to 5 s).
	RetryMin, RetryMax time.Duration
	// Recheck is the pause after which a copy that went out of service is tried
	// again (default 15 s). Its alarm is raised again every realarm times.
	Recheck time.Duration
}

// realarm is after how many checks an alarm that stays true is raised again.
const realarm = 20

func (o *Options) defaults() {
	if o.Streams == nil {
		o.Streams = streams.Projected()
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	for _, d := range []struct {
		field *time.Duration
		value time.Duration
	}{{&o.LockWait, 10 * time.Second}, {&o.RetryMin, 100 * time.Millisecond}, {&o.RetryMax, 5 * time.Second}, {&o.Recheck, 15 * time.Second}} {
		if *d.field == 0 {
			*d.field = d.value
		}
	}
	if o.MinFree == 0 {
		o.MinFree = 256 << 20
	}
}

// badgerOptions are small everywhere: the rows of a large fleet are tens of
// megabytes, and everything can be rebuilt.
func badgerOptions(dir string, log *slog.Logger) badger.Options {
	// Each compaction holds up to 13 whole tables in memory, before compression. So that this does not grow with the
	// store, tables have one size on all levels, and are not compressed.
	o := badger.DefaultOptions(dir).WithCompression(options.None)
	o.TableSizeMultiplier = 1
	return o.
		WithLogger(badgerLog{log}).
		WithMemTableSize(memTable).WithNumMemtables(3).WithBaseTableSize(tableSize).
		WithValueLogFileSize(valueLog).
		// Blocks are read in place from the mapped files, so a cache saves little. With one, Badger logs warnings after a long scan.
		WithBlockCacheSize(0).
		WithNumCompactors(2).
		WithMetricsEnabled(false).
		// There is one writer, so there is nothing to conflict with.
		WithDetectConflicts(false).
		WithVerifyValueChecksum(true).
		// Open reads every row after this. The modes that check whole tables
		// dereference nil when a block is damaged (v4.9.6).
		WithChecksumVerificationMode(options.OnBlockRead).
		// Open holds the same lock on the directory already.
		WithBypassLockGuard(true)
}

// memoryOptions are for stores in memory: of small fleets, and as many at a time as a test
// wants. Tables are never merged, which would cost time all along. There is always room for
// another one, since a writer that sleeps until there is would stop the time of its bubble:
// others wait for it at a lock.
func memoryOptions(o badger.Options) badger.Options {
	const table = 4 << 20
	return o.WithInMemory(true).WithMemTableSize(table).WithBaseTableSize(table / 2).WithNumMemtables(1000).WithValueThreshold(table / 10).
		WithNumCompactors(0).WithNumLevelZeroTablesStall(math.MaxInt)
}

// badgerLog passes on what Badger has to say.
type badgerLog struct{ log *slog.Logger }

func (b badgerLog) Errorf(f string, args ...any)   { b.log.Warn(logBadger, keyDetail, line(f, args)) }
func (b badgerLog) Warningf(f string, args ...any) { b.log.Warn(logBadger, keyDetail, line(f, args)) }
func (b badgerLog) Infof(f string, args ...any)    { b.log.Debug(logBadger, keyDetail, line(f, args)) }
func (b badgerLog) Debugf(string, ...any)          {}

func line(f string, args []any) string { return strings.TrimSpace(fmt.Sprintf(f, args...)) }
