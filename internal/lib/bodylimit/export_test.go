package inbound

const (
	MaxHeader     = maxHeader
	MaxBatch      = maxBatch
	WeightOfValue = weightOfValue
	WeightOfMap   = weightOfMap
)
