package reports

import (
	"math"
	"slices"
)

// exactSteps limits the cost of computing an exact p-value. Above it, pValue approximates.
const exactSteps = 20_000_000

// pValue returns the p-value of a one-sided Mann-Whitney U test. A small result is evidence that
// the values in `now` are higher than those in `before`. For example, {0, 0, 0} before and {1, 1,
// 1} now give 1/20, because there are 20 ways to choose 3 of 6 values.
func pValue(before, now []float64) float64 {
	if len(before) == 0 || len(now) == 0 {
		return 1
	}
	ranks, sum := ranked(before, now)
	highest := 0
	for _, r := range ranks[len(before):] {
		highest += r
	}
	if len(ranks)*len(now)*highest > exactSteps {
		return approximate(ranks, len(now), sum)
	}
	ways := make([][]float64, len(now)+1) // [group size][rank sum] → number of ways
	for k := range ways {
		ways[k] = make([]float64, highest+1)
	}
	ways[0][0] = 1
	for _, r := range ranks {
		for k := len(now); k > 0; k-- {
			for s := highest; s >= r; s-- {
				ways[k][s] += ways[k-1][s-r]
			}
		}
	}
	total, atLeast := 0.0, 0.0
	for s, n := range ways[len(now)] {
		total += n
		if s >= sum {
			atLeast += n
		}
	}
	return atLeast / total
}

// ranked returns the ranks of all values in ascending order, and the sum of the ranks of the new
// values (now). Equal values share the mean of their ranks. All ranks are multiplied by the same
// factor, so that they are integers.
func ranked(before, now []float64) (ranks []int, sum int) {
	all := slices.Concat(before, now)
	slices.Sort(all)
	rank := func(v float64) int {
		first, _ := slices.BinarySearch(all, v)
		after := first
		for after < len(all) && all[after] == v {
			after++
		}
		return first + after
	}
	lowest, unit := rank(all[0]), 0
	for _, v := range all {
		ranks = append(ranks, rank(v)-lowest)
		for a, b := unit, rank(v)-lowest; ; a, b = b, a%b {
			if b == 0 {
				unit = a
				break
			}
		}
	}
	unit = max(1, unit)
	for i := range ranks {
		ranks[i] /= unit
	}
	for _, v := range now {
		sum += (rank(v) - lowest) / unit
	}
	return ranks, sum
}

// approximate estimates the p-value, assuming that the rank sum is normally distributed.
func approximate(ranks []int, n, sum int) float64 {
	mean, variance := 0.0, 0.0
	for _, r := range ranks {
		mean += float64(r) / float64(len(ranks))
	}
	for _, r := range ranks {
		variance += (float64(r) - mean) * (float64(r) - mean) / float64(len(ranks)-1)
	}
	variance *= float64(n) * float64(len(ranks)-n) / float64(len(ranks))
	return math.Erfc((float64(sum)-0.5-mean*float64(n))/math.Sqrt(2*variance)) / 2
}

// minPValue returns the smallest p-value that samples of the given sizes can produce.
func minPValue(before, now int) float64 {
	p := 1.0
	for i := range now {
		p *= float64(i+1) / float64(before+i+1)
	}
	return p
}

// needed returns the smallest sample size that can produce a p-value of at most limit.
func needed(limit float64) int {
	n := 1
	for minPValue(n, n) > limit {
		n++
	}
	return n
}
