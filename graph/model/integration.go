package model

import "time"

// Integration is the newest result of an integration.
type Integration struct {
	Kind     string                `json:"kind"`
	State    string                `json:"state"`
	Since    *time.Time            `json:"since"`
	Findings []*IntegrationFinding `json:"findings"`
	Why      *string               `json:"why"`
}

// IntegrationFinding is something about an integration that a person has to fix.
type IntegrationFinding struct {
	Seat    *string `json:"seat"`
	Problem string  `json:"problem"`
	Fix     *string `json:"fix"`
}
