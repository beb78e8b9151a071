package chatstyle

var (
	Escape = escape
	Mend   = mend
)
