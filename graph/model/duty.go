package model

import "time"

// Duty is periodic work that one node does for the fleet.
type Duty struct {
	Name     string     `json:"name"`
	Holder   *string    `json:"holder"`
	Epoch    *Epoch     `json:"epoch"`
	LastPass *time.Time `json:"lastPass"`
	Result   string     `json:"result"`
	Why      *string    `json:"why"`
}
