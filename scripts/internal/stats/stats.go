// Package stats has the statistics and the number format that the measurements share.
package stats

import (
	"cmp"
	"math"
	"slices"
	"strconv"
)

// Median returns the middle value, or the mean of the two middle ones. values must not be empty.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// Quantile returns the quantile q in (0, 1] by nearest rank, as the test bench does. values must
// not be empty.
func Quantile[T cmp.Ordered](values []T, q float64) T {
	sorted := slices.Sorted(slices.Values(values))
	return sorted[int(math.Ceil(q*float64(len(sorted))))-1]
}

// Ratio formats a ratio with two decimals, or with one from 2 on.
func Ratio(x float64, round func(float64) float64) string {
	decimals := 2
	if x >= 2 {
		decimals = 1
	}
	scale := math.Pow10(decimals)
	return strconv.FormatFloat(round(x*scale)/scale, 'f', decimals, 64)
}
