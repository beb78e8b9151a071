package node

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// whereItWorks ends the instructions of every model and agent, since these remember nothing of an earlier turn's place.
// It changes only with the company, so endpoints can cache it.
func whereItWorks(c company.Company, role company.Role) string {
	place, known := placeIn(c, role.Handle)
	if !known {
		return ""
	}
	told, _ := json.Marshal(place) // strings and numbers always encode
	return "\n\nYour handle is " + role.Handle + ". This is your company, with the handles of your colleagues: " + string(told)
}
