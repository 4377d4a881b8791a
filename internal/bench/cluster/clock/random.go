package clock

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"
)

// Stream returns the random stream that belongs to a purpose and an id under a seed. Streams of
// different purposes or ids are independent: what one consumer draws never shifts another's draws.
// The caller owns it; it is not safe for concurrent use.
func Stream(seed uint64, purpose, id string) *rand.Rand {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d/%s/%s", seed, purpose, id))
	return rand.New(rand.NewPCG(
		binary.LittleEndian.Uint64(sum[0:8]),
		binary.LittleEndian.Uint64(sum[8:16]),
	))
}

// Gap draws a uniform time between 0 and twice the mean, which is how Maelstrom spaces operations
// and faults.
func Gap(draws *rand.Rand, mean time.Duration) time.Duration {
	return time.Duration(draws.Float64() * 2 * float64(mean))
}
