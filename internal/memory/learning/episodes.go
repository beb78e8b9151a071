package learning

import (
	"cmp"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Bounds of episodes. Those of the last month stay as they are, unless there are very many.
const (
	enoughEpisodes = 500      // with more, similar old ones are merged
	maxOld         = 500      // with more old ones, the oldest are merged
	maxEpisodes    = 10_000   // with more in all, too
	restsFor       = 30 * day // then an episode is old
	spareRoom      = 50       // that merging leaves below a bound, so that it is seldom due
	maxMembers     = 100      // of one summary
)

// summaries merges similar old episodes, and the oldest of the others if there are still too many.
func (p pass) summaries() []knowledge.Change {
	if p.episodes <= enoughEpisodes {
		return nil
	}
	old, most := p.old, maxOld
	if p.episodes-len(old) > maxEpisodes-maxOld {
		// Without the newest, to spare the conversations that are under way.
		old, most = p.Rows(p.now, events.KindEpisode)[enoughEpisodes:], maxEpisodes-enoughEpisodes
	}
	// In this order a summary comes behind what is older than itself, so it is seldom merged again.
	slices.SortFunc(old, func(a, b knowledge.Row) int { return cmp.Compare(a.Seq, b.Seq) })
	groups, others := similar(old, peopleToolsAndOutcome)
	fewer := over(len(others)+len(groups), most)
	for _, scope := range byScope(others) {
		for _, group := range oldest(scope, fewer) {
			groups, fewer = append(groups, group), fewer-len(group)+1
		}
	}
	groups = append(groups, p.overflow(others, groups)...)
	changes := make([]knowledge.Change, min(len(groups), maxWrites+1))
	for i := range changes {
		changes[i] = p.summary(groups[i])
	}
	return changes
}

// overflow groups the oldest episodes across scopes, if the seat has so many scopes that the merges
// within each leave too many rows.
func (p pass) overflow(rows []knowledge.Row, merges [][]knowledge.Row) [][]knowledge.Row {
	merged := map[events.RowID]bool{}
	for _, r := range slices.Concat(merges...) {
		merged[r.ID] = true
	}
	rows = slices.DeleteFunc(slices.Clone(rows), func(r knowledge.Row) bool { return merged[r.ID] })
	return oldest(rows, over(p.episodes-len(merged)+len(merges), maxEpisodes))
}

// byScope partitions rows by scope, and keeps their order.
func byScope(rows []knowledge.Row) [][]knowledge.Row {
	var scopes [][]knowledge.Row
	index := map[string]int{}
	for _, r := range rows {
		i, seen := index[r.Scope()]
		if !seen {
			i, scopes = len(scopes), append(scopes, nil)
			index[r.Scope()] = i
		}
		scopes[i] = append(scopes[i], r)
	}
	return scopes
}

func episode(r knowledge.Row) events.EpisodeRecorded { return r.Event.(events.EpisodeRecorded) }

// over says by how many rows to go below a bound, 0 when it holds.
func over(have, most int) int {
	if have <= most {
		return 0
	}
	return have - most + spareRoom
}

// oldest groups the first episodes so that there will be fewer by so many.
func oldest(all []knowledge.Row, fewer int) [][]knowledge.Row {
	var groups [][]knowledge.Row
	for fewer > 0 && len(all) > 1 {
		n := min(fewer+1, maxMembers, len(all))
		groups, all, fewer = append(groups, all[:n]), all[n:], fewer-n+1
	}
	return groups
}
