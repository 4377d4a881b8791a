package search

// An opening is what a cluster's number fixes about it. Openings go by number and not by chance, so
// that the short searches of the course have their share of each.
type opening struct {
	nodes  int                // or 0 for the size that the profile draws
	script func(*script) bool // or nil; it reports whether random moves should follow
}

// steeredEvery is the distance between the clusters that begin with the script for snapshots, and
// between those with the script for clients. The other openings are half as frequent.
const steeredEvery = 8

// clientSizes has the sizes that the clusters with the script for clients take in turn.
var clientSizes = []int{3, 3, 5, 3, 3, 4}

// openingOf returns the opening of a cluster. Most scripts get three nodes, which need the fewest
// messages for each entry.
func openingOf(number int, hasClients bool) opening {
	round, place := number/steeredEvery, number%steeredEvery
	switch {
	case place == 6 && round%2 == 0:
		return opening{nodes: 4} // some wrong formulas for a majority are right for odd sizes
	case !hasClients:
		return opening{}
	case place == 6:
		return opening{3, (*script).playCounter}
	case place == 4:
		return opening{clientSizes[round%len(clientSizes)], (*script).playClients}
	case place == 0:
		return opening{3, (*script).playSnapshots}
	}
	return opening{}
}
