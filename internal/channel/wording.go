package channel

// Wording returns the fixed text that p says in the language of p.Role, for whoever shows a notice that was posted.
func (p Post) Wording() string { return p.Role.Texts.Get(p.notice()) }
