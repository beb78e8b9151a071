package textsearch

import (
	_ "embed"
	"strings"
	"sync"
)

//go:embed related.txt
var relatedWords string

// relations returns the terms that are related to each term. The first search makes
// them: many processes of a node, such as the keepers of programs, never search.
var relations = sync.OnceValue(func() map[string][]string {
	all := map[string][]string{}
	relate := func(a, b string) {
		if a, b = stem(a), stem(b); a != b {
			all[a], all[b] = append(all[a], b), append(all[b], a)
		}
	}
	for line := range strings.Lines(relatedWords) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		for group := range strings.SplitSeq(line, ",") {
			general, special, _ := strings.Cut(group, ":")
			words := strings.Fields(general)
			for i, word := range words {
				for _, other := range append(words[i+1:len(words):len(words)], strings.Fields(special)...) {
					relate(word, other)
				}
			}
		}
	}
	return all
})
