package bodylimit

const (
	MaxHeader     = maxHeader
	MaxBatch      = maxBatch
	WeightOfValue = weightOfValue
	WeightOfMap   = weightOfMap
)
