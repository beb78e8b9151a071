package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestCheckpointIsRead(t *testing.T) {
	for keys, want := range map[string]string{
		"placement: any":                     "1m0s []",
		"checkpoint: 5s":                     "5s []",
		"checkpoint: 1 min":                  "1m0s []",
		"checkpoint: 1m\n      retries: 0":   "1m0s []",
		"checkpoint: 1h\n      timeout: 60m": "not shorter than timeout",
		"checkpoint: 4999ms":                 "from 5s to a year",
		"checkpoint: 0s":                     "such as 30s or 1m",
		"checkpoint: 0":                      "such as 30s or 1m",
		"checkpoint: false":                  "such as 30s or 1m",
		"checkpoint: true":                   "such as 30s or 1m",
		"checkpoint: 60":                     "such as 30s or 1m",
		"checkpoint: {every: 1m}":            "such as 30s or 1m",
		"checkpoint: often":                  "a number and a unit",
	} {
		read, err := company.Parse("f", coderWith("placement: any", keys))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%v [%v]", read.Roles[0].Sandbox.Checkpoint.Duration(), company.Warnings("f", coderWith("placement: any", keys)))
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
}

func TestCheckpointNeedsARepositoryAndLevelSix(t *testing.T) {
	_, err := company.Parse("f", []byte("company: {name: A}\nroles: [{handle: dev, runner: {sandbox: {}}, sandbox: {command: [a], checkpoint: 1m}}]"))
	if !strings.Contains(fmt.Sprint(err), "add repository to the role") {
		t.Errorf("without a repository: got %v", err)
	}

	doc := coderWith("placement: any", "checkpoint: 1m")
	if err := company.CheckLevel(doc, 5); !strings.Contains(fmt.Sprint(err), "sandbox.checkpoint") {
		t.Errorf("at level 5: got %v", err)
	}
	if err := company.CheckLevel(doc, 6); err != nil {
		t.Errorf("at level 6: got %v", err)
	}
}
