package repository

const (
	MaxText   = maxText
	MaxLogEnd = maxLogEnd
)

var (
	ParseAddress = parseAddress
	LabelDigest  = labelDigest
	CutMarker    = cutMarker
	CommentText  = commentText
	ChecksText   = checksText
	IsStop       = isStop
)
