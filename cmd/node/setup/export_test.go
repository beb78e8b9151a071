package setup

var (
	SetKey   = setKey
	ValuesOf = valuesOf
)
