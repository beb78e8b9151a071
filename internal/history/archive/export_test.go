package archive

import "golang.org/x/mod/sumdb/note"

// Sign signs any text, as a faulty writer might.
func (k *Key) Sign(text string) ([]byte, error) { return note.Sign(&note.Note{Text: text}, k.signer) }
