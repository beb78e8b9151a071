package archiver

var (
	Withhold = withhold
	Archived = archived
)
