package campaign

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Seeds is a range of seeds that includes both ends.
type Seeds struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
}

// ParseSeeds parses a range such as 1..100.
func ParseSeeds(text string) (Seeds, error) {
	from, to, _ := strings.Cut(text, "..")
	first, errFirst := strconv.ParseUint(from, 10, 64)
	last, errLast := strconv.ParseUint(to, 10, 64)
	switch {
	case errFirst != nil || errLast != nil:
		return Seeds{}, errors.New("must be a range such as 1..100")
	case first == 0:
		return Seeds{}, errors.New("must start at 1 or later, because 0 stands for a random seed")
	case last < first:
		return Seeds{}, errors.New("the last seed must not be less than the first")
	}
	return Seeds{first, last}, nil
}

// Count returns the number of seeds.
func (s Seeds) Count() uint64 { return s.Last - s.First + 1 }

// String returns the form that ParseSeeds reads.
func (s Seeds) String() string { return fmt.Sprintf("%d..%d", s.First, s.Last) }
