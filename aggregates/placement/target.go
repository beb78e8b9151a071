package placement

import "slices"

// Targets chooses nodes for the seats that leave a node, one seat after the other. Each seat
// goes to the eligible node with the most room in its group, after the seats already promised
// to that node. A node at its share gets nothing, because it would only give the surplus back.
type Targets struct {
	self string
	f    *fleet
	load map[string]map[string]int // group → node → seats it holds or was promised
}

// Targets counts who holds what by the view's hints. A view whose company or
// live nodes are not known offers no target.
func (v View) Targets() *Targets {
	t := &Targets{self: v.Self, load: map[string]map[string]int{}}
	if !v.CompanyKnown || !v.RosterKnown {
		return t
	}
	t.f = survey(v.Seats, v.nodes(), v.Refusals)
	for handle, node := range v.Owner {
		if g := t.f.of[handle]; g != nil && node != v.Self && v.Promised[handle] == "" {
			t.promise(g.Name, node)
		}
	}
	for handle, node := range v.Promised {
		if g := t.f.of[handle]; g != nil {
			t.promise(g.Name, node)
		}
	}
	return t
}

// Recall says whether a seat that was promised to node should no longer go there: the node
// has no share any more or takes no seat, or another node has two seats fewer. If so, it takes the promise
// back.
func (t *Targets) Recall(handle, node string) bool {
	if t.f == nil || t.f.of[handle] == nil {
		return false
	}
	g := t.f.of[handle]
	load := t.load[g.Name]
	better := func(id string) bool { return id != t.self && !t.f.nodes[id].Unread && load[id]+2 <= load[node] }
	if slices.Contains(g.Eligible, node) && !t.f.nodes[node].Unread && !slices.ContainsFunc(g.Eligible, better) {
		return false
	}
	load[node]--
	return true
}

// For chooses a node for the seat and counts the promise; "" when there is no
// node that has room for it.
func (t *Targets) For(handle string) (node string) {
	if t.f == nil || t.f.of[handle] == nil {
		return ""
	}
	g := t.f.of[handle]
	most := 0
	for _, id := range g.Eligible { // sorted, so equal room goes by name and seat
		if id == t.self || t.f.nodes[id].Unread {
			continue
		}
		room := g.Share - t.load[g.Name][id]
		if room > most || room == most && room > 0 && mix(hash(id), hash(handle)) > mix(hash(node), hash(handle)) {
			node, most = id, room
		}
	}
	if node != "" {
		t.promise(g.Name, node)
	}
	return node
}

// Takes says whether that node may run the seat and has room for it.
func (t *Targets) Takes(handle, node string) (eligible, room bool) {
	if t.f == nil || t.f.of[handle] == nil {
		return false, false
	}
	g := t.f.of[handle]
	for _, id := range g.Eligible {
		if id == node && !t.f.nodes[id].Unread {
			return true, t.load[g.Name][id] < g.Share
		}
	}
	return false, false
}

func (t *Targets) promise(group, node string) {
	if t.load[group] == nil {
		t.load[group] = map[string]int{}
	}
	t.load[group][node]++
}
