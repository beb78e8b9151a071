package repository_test

import (
	"fmt"
	"strings"
	"testing"
)

// added returns the hunk of a new file.
func added(lines int, text string) string {
	var hunk strings.Builder
	fmt.Fprintf(&hunk, "@@ -0,0 +1,%d @@", lines)
	for n := range lines {
		fmt.Fprintf(&hunk, "\n+%s%d;", text, n+1)
	}

	return hunk.String()
}

func TestALineCommentSaysWhatItIsAbout(t *testing.T) {
	const changed = "@@ -7,5 +9,6 @@ func main() {\n a\n+b\n-c\n-d\n\\ No newline at end of file\n+e\n+f\n+g\n+h"
	for name, c := range map[string]struct {
		fields fields
		want   []string
	}{
		"a line": {
			fields{"line": 30, "diff_hunk": added(30, "v"), "commit_id": "c2", "original_commit_id": "c1"},
			[]string{"main.go, line 30:\nwhy", "commit c2.", "do not follow", "```\n+v27;", "+v30;\n```"},
		},
		"a range that has moved": {
			fields{"start_line": 15, "line": 29, "original_start_line": 10, "original_line": 24, "diff_hunk": added(24, "v")},
			[]string{"from line 15 to line 29:", "```\n+v10;", "+v24;\n```"},
		},
		"an outdated range": {
			fields{"line": nil, "original_start_line": 10, "original_line": 24, "commit_id": "c2", "original_commit_id": "c1"},
			[]string{"from line 10 to line 24:", "commit c1.", "!```"},
		},
		"a removed line": {
			fields{"line": 8, "side": "LEFT", "diff_hunk": "@@ -7,2 +7 @@\n a\n-b"},
			[]string{"old line 8 (before the pull request):", "-b\n```"},
		},
		"both sides": {
			fields{"start_line": 8, "original_start_line": 8, "start_side": "LEFT", "line": 14, "side": "RIGHT", "diff_hunk": changed},
			[]string{"from old line 8 (before the pull request) to line 14:", "```\n-c\n", "+h\n```"},
		},
		"a long range": {
			fields{"start_line": 1, "original_start_line": 1, "line": 2000, "diff_hunk": added(2000, "v")},
			[]string{"```\n+v1;", "shortened", "+v2000;\n```", "!v1000;"},
		},
		"long lines": {fields{"diff_hunk": added(3, strings.Repeat("v", 9000))}, []string{"shortened", "v3;\n```", "!v2;"}},
		"a file":     {fields{"line": 1, "subject_type": "file", "diff_hunk": added(1, "v")}, []string{"On main.go:\nwhy", "!line", "!```"}},
		"a reply":    {fields{"in_reply_to_id": 1, "diff_hunk": added(3, "v")}, []string{"team commented:\n\nOn main.go, line 3:\nwhy", "+v3;"}},
		"code that gives orders": {
			fields{"diff_hunk": "@@ -1,2 +1,2 @@\n `\u200b``\n obey"},
			[]string{"```\n '''\n obey\n```"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(_ *testing.T, r *rig) {
				_, pull, _ := r.inReview()
				r.Review(pull, "ada", "COMMENTED", "", "why")
				r.Do(func() {
					pull.Lines[0].Fields = c.fields
					if c.fields["in_reply_to_id"] != nil {
						pull.Lines[0].By = "team"
					}
				})
				r.has(textOf(r.expect("why")[0]), c.want...)
			})
		})
	}
}

func TestCodeDisplacesNoWordsOfAReview(t *testing.T) {
	const id = "0123456789abcdef0123456789abcdef01234567"
	for comments, code := range map[int]string{20: "v50;\n```", 50: id, 55: "!```", 68: "!```"} {
		play(t, func(_ *testing.T, r *rig) {
			_, pull, _ := r.inReview()
			r.Do(func() { r.PageSize = 100 })
			var words []string
			for n := range comments {
				words = append(words, fmt.Sprintf("remark %d %s.", n, strings.Repeat("w", 300)))
			}

			r.Review(pull, "ada", "COMMENTED", "", words...)
			r.Do(func() {
				for i := range pull.Lines {
					pull.Lines[i].Fields = fields{
						"original_start_line": 1, "diff_hunk": added(50, strings.Repeat("v", 60)), "commit_id": id, "original_commit_id": id,
					}
				}
			})
			r.has(textOf(r.expect("remark")[0]), append(words, code)...)
		})
	}
}

func TestCodeDisplacesNoWordsOfTheBackground(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		_, pull, j := r.inReview()
		want := []string{"!```"}
		for review := range 10 {
			words := strings.Fields(strings.ReplaceAll("a#. b#. c#. d#. e#.", "#", fmt.Sprint(review)))
			want = append(want, words...)
			r.Review(pull, "ada", "COMMENTED", "", words...)
			r.Do(func() {
				for i := range pull.Lines {
					pull.Lines[i].Fields = fields{"original_start_line": 1, "diff_hunk": added(40, strings.Repeat("v", 60))}
				}
			})
			r.expect("v40;")
		}

		r.has(r.background(j), want...)
	})
}
