package projections

import "time"

const keyHourTurns = "w/hour/" // handle/hours since 1970; holds how many turns ended then

func hourKey(handle string, at time.Time) string {
	return keyHourTurns + handle + "/" + ascending(timeOf(at)/uint64(time.Hour))
}

// countTurn adds a turn to its seat's hour, or takes it away. So the counts expire with the completions.
func countTurn(rows Rows, c Completion, by int) error {
	byPerson := c.Detail != nil && c.Detail.Person != "" // no cap counts it either
	if !standsForTurn(c) || byPerson {
		return nil
	}
	key := hourKey(c.Handle, c.At)
	n, _, err := get[int](rows, key)
	if err != nil {
		return err
	}
	if n += by; n <= 0 {
		return rows.Delete(key)
	}

	return rows.Defer(key, n)
}

// TurnsInHour counts the turns that a seat completed in the hour of UTC that includes at. It reads one row.
func (v View) TurnsInHour(handle string, at time.Time) (int, error) {
	n, _, err := get[int](v.rows, hourKey(handle, at))
	return n, err
}
