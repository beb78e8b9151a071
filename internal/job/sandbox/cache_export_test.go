package sandbox

// What a node does by itself when a launch has ended, and every few minutes.
var (
	TrimCache   = (*Local).trimCache
	SweepCaches = func(l *Local) { l.sweepCaches(foldersIn(l.CacheDir)...) }
)

// Measure returns an error unless a folder fits into a size.
var Measure = measure
