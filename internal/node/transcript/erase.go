package transcript

// erasedText takes the place of an erased entry's text, so that the numbers stay without a gap.
const erasedText = "(erased)"

// Erase removes what agents wrote in the turns on some mail. A reflection may have read any turn of its seat, so its
// entries go if the seat is among the seats.
func (t *Transcripts) Erase(seats func(handle string) bool, mail func(handle, id string) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for handle, s := range t.seats {
		if !seats(handle) {
			continue
		}
		s.dropped.Text = ""
		for i := range s.entries {
			if e := &s.entries[i]; e.Event == "" || s.reflections[e.Number] || mail(handle, e.Event) {
				t.count(s, len(erasedText)-len(e.Text))
				e.Text, e.Cut = erasedText, false
			}
		}
	}
}
