package textsearch

// Change a weight or a word list only if that helps on questions it was not chosen by;
// TestQualityOfSet measures that.
const (
	saturation = 0.9 // BM25's k1: how soon repeating a word stops to count
	byLength   = 0.4 // BM25's b: how much long documents are marked down

	// What a word of a query counts for, where an ordinary one counts 1.
	ofName  = 1.4 // capitalized within a sentence
	ofLight = 0.5 // see lightWords
	ofShort = 0.6 // up to three letters, as function words have in most languages

	// What another term counts for in place of the word itself.
	ofRelated     = 0.5 // see related.txt
	ofPart        = 0.6 // one contains the other
	minSimilarity = 0.5 // a spelling that is less similar does not count

	// What the parts of a mail count for, where its best statement counts 1.
	ofQuestion = 2
	ofWhole    = 0.25

	strongCover = 0.4 // a hit that covers less of each sentence is weak
)
