package audit_test

import (
	"fmt"
	"os"

	"github.com/seat-tenure/tenure/internal/history/audit"
)

// `tenure event export` writes such a file. It can be checked without a node.
func Example() {
	file, err := os.Open("history.jsonl")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer file.Close()
	report, err := audit.Check(file)
	if err != nil {
		fmt.Println("not an export, or it cannot be read:", err)
		return
	}
	fmt.Println("legal:", report.OK())
	_ = report.WriteText(os.Stdout)
}
