package mirror

var SplitBundle = splitBundle
