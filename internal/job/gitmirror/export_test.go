package gitmirror

import "context"

var SplitBundle = splitBundle

// Scan runs git in a folder.
func Scan(ctx context.Context, dir string, each func([]byte), args ...string) error {
	return git{dir: dir}.scan(ctx, each, args...)
}

// TreeNames returns the names in a folder, which is in git's format.
func TreeNames(content string) (names []string, _ error) {
	entries, err := parseTree(content)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		names = append(names, e.path)
	}

	return names, nil
}
