//go:build faketime

// An overlay adds this file to crypto/rand, from which libraries draw UUIDs.

package rand

import "runtime"

func init() {
	Reader = &runtime.SimRandom
}
