package strictyaml

// EachScalar calls f for each text, number and boolean at or below n, as it is written. It reports nothing.
func (n Place) EachScalar(f func(at Place, text string)) {
	if k := n.v.kind; k == kindText || k == kindInteger || k == kindBool || k == kindOther {
		f(n, n.v.text)
	}
	for _, child := range n.Children() {
		child.EachScalar(f)
	}
}
