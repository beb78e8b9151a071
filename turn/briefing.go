package turn

// Briefing is what the turn line says about the circumstances of an attempt. It changes from turn to turn, so it is
// kept out of a model's instructions, which endpoints cache.
type Briefing struct {
	Now      string `json:"now,omitempty"` // RFC 3339, in Timezone
	Weekday  string `json:"weekday,omitempty"`
	Timezone string `json:"timezone,omitempty"` // the company's
	Readers  string `json:"readers,omitempty"`  // who reads the reply, in words for a model
}
