// Package realmodel tries Tenure with a real language model and a real embedding model. It has only tests, which
// `make real-model` runs. Without that, only the judge of the conversations is tested. The conversations are
// model-written.
package realmodel
