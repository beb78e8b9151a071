package errcode

// Codes about the fleet's feature level.
const (
	NeedsUpgrade Code = "NEEDS_UPGRADE" // the feature is above the fleet's level
	OlderNode    Code = "OLDER_NODE"    // a live node does not support the level
	NoCompany    Code = "NO_COMPANY"    // there is no revision to record the level in
)
