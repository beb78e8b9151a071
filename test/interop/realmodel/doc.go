// Package realmodel tries Tenure with a real language model and a real embedding model. It has only tests, which
// `make interop ONLY=realmodel` runs. Without that, the conversations are played with a scripted model. They are model-written.
package realmodel
