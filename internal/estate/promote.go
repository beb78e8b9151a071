package estate

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const (
	promotedFrom  = 3  // seats that must have a skill
	maxPromotions = 20 // of one tick
)

// Memories asks seats' holders; *memory.Asker implements it.
type Memories interface {
	Ask(ctx context.Context, handle string, q knowledge.Inquiry) (knowledge.Answer, error)
	Summaries(ctx context.Context, held map[events.Incarnation][]string, skills bool) (map[string]knowledge.Summary, map[events.Incarnation]error)
}

// Promote writes a page for each skill that several of the held seats share. It never replaces a page, nor
// restores one that it wrote and somebody deleted.
func (s *Service) Promote(ctx context.Context, memories Memories, held map[events.Incarnation][]string) error {
	known, _ := memories.Summaries(ctx, held, true) // silent holders are asked again at the next tick
	promoted := 0
	for _, shared := range knowledge.SharedSkills(known) {
		path := skillPath(shared.Name)
		if s.Company().ReaderOf(path) != "" {
			continue
		}
		_, err := s.Do(ctx, records.Request{Method: records.Get, Kind: events.EstatePage, ID: path})
		if err == nil {
			continue
		}
		if !errcode.Is(err, errcode.UnknownRecord) {
			return err
		}
		skill, seats := s.shareable(ctx, memories, shared)
		if len(seats) < promotedFrom {
			continue
		}
		text := records.LongText(fmt.Sprintf("# %s\n\n%s\n", skill.Name, strings.TrimSpace(skill.Summary+"\n\n"+skill.Body)))
		_, err = s.Do(ctx, records.Request{
			Method: records.Put, Kind: events.EstatePage, ID: path, Text: &text, By: records.BySeat(seats[0]), Op: promotionOp(path),
		})
		if errcode.Is(err, errcode.StaleVersion, errcode.UnknownRecord) { // written or deleted by somebody
			continue
		}
		if err != nil {
			return err
		}
		s.Log.Info("skill_promoted", "page", path, "seats", seats)
		if promoted++; promoted == maxPromotions {
			break
		}
	}
	return nil
}

func promotionOp(path string) string { return records.OpID("promote", path) }

// shareable returns seats whose skill everybody may read, and the skill of the first. What a seat learned in a
// scope is private to that scope, and text from outside must not become the company's instructions.
func (s *Service) shareable(ctx context.Context, memories Memories, shared knowledge.SharedSkill) (first events.SkillLearned, seats []string) {
	for _, handle := range shared.Seats {
		if role, ok := s.Company().Role(handle); !ok || !role.MemoryScope.Shares() {
			continue
		}
		answer, err := memories.Ask(ctx, handle, knowledge.Inquiry{Want: knowledge.WantRow, ID: events.NewRowID(events.KindSkill, shared.Name)})
		if err != nil || len(answer.Rows) == 0 {
			continue
		}
		skill, ok := answer.Rows[0].Event.(events.SkillLearned)
		if !ok || skill.Origin.Scope != "" || skill.Origin.Trust == events.TrustOutside {
			continue
		}
		if seats = append(seats, handle); len(seats) == 1 {
			first = skill
		} else if len(seats) == promotedFrom {
			break
		}
	}
	return first, seats
}

var notInSlug = lazy.Regexp(`[^a-z0-9_]+`)

// skillPath names a skill's page. A name that a path cannot spell ends in a digest.
func skillPath(name string) string {
	const maxSlug = 100
	plain := strings.ReplaceAll(strings.ToLower(name), " ", "-")
	slug := strings.Trim(shorten.Runes(notInSlug.ReplaceAllString(plain, "-"), maxSlug, ""), "-")
	if slug != plain {
		slug = strings.TrimPrefix(slug+"-"+events.Digest(name)[:8], "-")
	}
	return "skills/" + slug + ".md"
}
