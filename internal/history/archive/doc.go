// Package archive has the format of a fleet's signed archive, its keys, and a reader that verifies it.
// docs/reference/archive.md defines the format, and package archiver writes it.
//
// An archive is a set of chapters. A chapter copies the stream FLEET from its beginning into numbered segments. Each
// segment has a signed note, which names the segment's place, the hash of its events and the hash of the note before
// it. The hash of a note is called a head, and covers the whole chapter up to there.
//
// A Reader finds a segment that was altered, removed, moved or signed by a key that is not trusted, and a chapter that
// was removed after a later one began. Without a head that was kept elsewhere, it cannot find that the newest segments
// were removed, or that the holder of a key rewrote the archive. It does not judge the events; package audit does.
//
// Start reading at segment.go, then archiver/archiver.go.
package archive
