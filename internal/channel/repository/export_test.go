package repository

const MaxText = maxText

var (
	ParseAddress = parseAddress
	CutMarker    = cutMarker
	CommentText  = commentText
	ChecksText   = checksText
)
