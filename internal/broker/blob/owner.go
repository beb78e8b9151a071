package blob

import (
	"context"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Use is how much of the store is in use, in bytes.
type Use struct {
	All, Own int64
	Has      bool // the blob that was asked about counts for the owner already
}

// Charge makes a blob count for an owner. The record is a subject below the blob's own, so whatever removes the blob
// also ends the charge.
func (s *Store) Charge(ctx context.Context, owner string, g Group, name string, size int64) error {
	group, err := s.subject(g)
	if err != nil {
		return err
	}
	return s.append(ctx, events.Write{Subject: group + "." + token(name) + ".by." + token(owner) + "." + strconv.FormatInt(size, 10)})
}

// UseBy returns what an owner is charged for in all groups of g's kind, and whether that includes g's blob of that name.
func (s *Store) UseBy(ctx context.Context, owner string, g Group, name string) (Use, error) {
	group, err := s.subject(g)
	if err != nil {
		return Use{}, err
	}
	info, err := s.info(ctx)
	if err != nil {
		return Use{}, err
	}
	var charges map[string]uint64
	err = insist(ctx, func() error {
		charges, err = s.stream().Subjects(ctx, s.root()+string(g.Kind)+".*.*.*.*.by."+token(owner)+".*")
		return err
	})
	use, blob := Use{All: int64(info.Bytes)}, group+"."+token(name)+"."
	for subject := range charges {
		size, _ := strconv.ParseInt(subject[strings.LastIndexByte(subject, '.')+1:], 10, 64) // Charge wrote it
		use.Own += size
		use.Has = use.Has || strings.HasPrefix(subject, blob)
	}
	return use, err
}
