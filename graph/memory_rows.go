package graph

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

func memoryAsOf(a knowledge.Answer) *model.MemoryAsOf {
	return &model.MemoryAsOf{Holder: a.Holder.NodeID(), Epoch: model.Epoch(a.Epoch), Position: model.Position(a.UpTo)}
}

// memoryKinds is empty for all kinds.
func memoryKinds(kinds []model.MemoryKind) []events.MemoryKind {
	out := make([]events.MemoryKind, len(kinds))
	for i, k := range kinds {
		out[i] = events.MemoryKind(strings.ToLower(string(k)))
	}
	return out
}

func memoryRowOf(f knowledge.Found) *model.MemoryRow {
	row := f.Event.Row()
	out := &model.MemoryRow{
		ID: string(f.ID), Kind: model.MemoryKind(strings.ToUpper(string(f.Kind()))), Position: model.Position(f.Seq),
		Replaces: position(row.Prev), At: stamped(f.At), Text: f.Text(), Content: contentOf(f),
		Source: model.MemorySource(strings.ToUpper(string(row.Origin.By))), Trust: model.MemoryTrust(strings.ToUpper(string(row.Origin.Trust))),
		Who: text(row.Origin.Who), WorkKey: text(row.Origin.WorkKey), From: listed(row.Origin.From), Scope: text(row.Origin.Scope),
	}
	if f.Epoch > 0 {
		epoch := model.Epoch(f.Epoch)
		out.Epoch = &epoch
	}
	return out
}

func contentOf(f knowledge.Found) model.MemoryContent {
	switch e := f.Event.(type) {
	case events.NoteKept:
		return model.Note{Text: e.Text, Until: stamped(e.Until), About: listed(e.About)}
	case events.EpisodeRecorded:
		return episodeOf(e)
	case events.PersonLearned:
		p := model.KnownPerson{Person: e.Person, KnownAs: text(e.Name), Facts: make([]string, len(e.Known)), LastMet: stamped(f.Met.Last)}
		for i, k := range e.Known {
			p.Facts[i] = k.Text
		}
		if f.Met.Person != "" {
			p.TimesMet = &f.Met.Turns
		}
		return p
	case events.SkillLearned:
		return model.Skill{
			Name: e.Name, Summary: e.Summary, Body: e.Body, Tools: listed(e.Tools),
			State: model.SkillState(strings.ToUpper(string(e.State))), Pinned: e.Pinned, Why: text(e.Why),
		}
	case events.RowForgotten:
		return model.Forgotten{By: text(e.By), Why: text(e.Why)}
	}
	return nil
}

func episodeOf(e events.EpisodeRecorded) model.Episode {
	return model.Episode{
		Asked: e.Asked, Answered: e.Answered, Account: e.Account, People: listed(e.People), Tools: listed(e.Tools), Skills: listed(e.Skills),
		Outcome: string(e.Outcome), Why: text(e.Why), Conversation: text(e.Conversation), Began: stamped(e.Began), Ended: stamped(e.Ended),
		EventIds: listed(e.EventIDs), Shown: listed(e.Shown), Knew: position(e.Knew), Turns: e.Turns(),
	}
}

// position is p, or nil where there is none.
func position(p uint64) *model.Position {
	if p == 0 {
		return nil
	}
	at := model.Position(p)
	return &at
}

// listed is a list that is never null.
func listed[T ~string](all []T) []string {
	out := make([]string, len(all))
	for i, v := range all {
		out[i] = string(v)
	}
	return out
}
