package knowledge

import "github.com/seat-tenure/tenure/events"

// Filling is an opening that is being written.
type Filling = filling

// NewFilling returns an empty one with room for so many bytes.
func NewFilling(room int) *Filling { return &filling{room: room} }

func (f *filling) AddTurn(t TurnSaid) { f.addTurn(&f.Episodes, t.ID, t) }

// AddSized is AddTurn, but always encodes the turn.
func (f *filling) AddSized(t TurnSaid) { add(f, &f.Episodes, t.ID, t) }

func (f *filling) AddNote(n Said) { add(f, &f.Notes, "note", n) }

func (f *filling) Shown() []events.RowID { return f.shown }
