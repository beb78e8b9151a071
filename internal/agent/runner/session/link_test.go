package session_test

import "testing"

// The folder has another path on each node.
func TestAbsoluteLinksIntoTheFolderMoveWithIt(t *testing.T) {
	a, b, _ := pair(t)
	s := a.open("1")
	dir := s.Dir()
	here := files{
		"work/notes": "x", "work/top": "->" + dir + "/notes", "work/d/e/deep": "->" + dir + "/notes",
		"work/self": "->" + dir, "work/d/up": "->" + dir + "/", "work/beside": "->" + dir + "shop/notes",
	}
	here.write(t, s)
	s.Began("id-1")
	s.Commit(t.Context())
	s.Close()

	a.finds("2", "id-1", "", here)
	b.finds("2", "id-1", moved, files{
		"work/notes": "x", "work/top": "->./notes", "work/d/e/deep": "->../../notes",
		"work/self": "->.", "work/d/up": "->../", "work/beside": here["work/beside"],
	})
}
