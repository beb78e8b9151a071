package repository

const (
	MaxText   = maxText
	MaxLogEnd = maxLogEnd
)

var (
	ParseAddress = parseAddress
	CutMarker    = cutMarker
	CommentText  = commentText
	ChecksText   = checksText
)
