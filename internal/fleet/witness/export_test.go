package witness

var Tell = tell
