package textsearch

// FunctionWords lets the baseline skip the same words as the search.
var FunctionWords = functionWords

var Normalize, AppendWords, AppendSegments = normalize, appendWords, appendSegments
