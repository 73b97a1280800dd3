module quantum-audit-trail.example/qat

go 1.26.0

require (
	filippo.io/edwards25519 v1.2.0
	filippo.io/mldsa v1.0.0
	github.com/go-json-experiment/json v1.27.2
	github.com/transparency-dev/merkle v0.0.2
)
