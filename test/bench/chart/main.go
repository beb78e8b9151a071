// Command chart fills the figures of docs/bench into the pages of docs and README.md.
//
//	go run ./test/bench/chart
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/seat-tenure/tenure/test/bench/measure"
)

func main() {
	root := flag.String("root", ".", "folder with README.md and docs")
	flag.Parse()
	if err := run(*root); err != nil {
		fmt.Fprintln(os.Stderr, "chart:", err)
		os.Exit(1)
	}
}

func run(root string) error {
	dir := filepath.Join(root, "docs", "bench")
	pages, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil {
		return err
	}
	for _, page := range append(pages, filepath.Join(root, "README.md")) {
		if err := fill(page, dir); err != nil {
			return err
		}
	}
	return nil
}

// fill puts the figures into a document.
func fill(path, dir string) error {
	var reports []measure.Report
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil {
		return err
	}
	for _, file := range files {
		report, err := measure.Load(file)
		if err != nil {
			return err
		}
		reports = append(reports, report)
	}
	doc, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	filled, err := measure.Fill(string(doc), reports...)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return os.WriteFile(path, []byte(filled), 0o644)
}
