package search

import "math/rand/v2"

// A profile holds the rates of one cluster. Each cluster draws its own, because the faults that
// expose one mistake hide another (swarm testing).
type profile struct {
	nodes int

	// Probabilities for each message.
	drop, hold, duplicate, reorder float64
	holdReply                      float64 // a further one that a reply is held back
	interrupt                      float64 // a move precedes its delivery

	// Probabilities for each partition.
	oneWay float64 // the node that is cut off does not even hear its minority
	heal   float64 // it heals before the next one

	// Probabilities for each campaign.
	comeback  float64 // the candidate is a former leader
	rival     float64 // a second node campaigns at the same time
	slowRival float64 // if so, that node's requests are held back

	// Probabilities for each new leader.
	isolate float64 // it is cut off with a minority
	linger  float64 // if so, it goes on working there
	ambush  float64 // it gets the messages that were held back from it
	rush    float64 // it gets requests before its first messages arrive
	echo    float64 // after its first messages, all requests arrive that were held back

	// punctual is the probability that the next timer fires, instead of a chosen node's.
	punctual float64
	// depose is the probability that a leader is replaced as soon as it has answered a client.
	depose float64
	// forget is the probability that a node restarts as soon as it has voted or stored entries.
	forget float64

	// read is the share of reads among the requests, and cas that of cas among the others.
	read, cas float64

	// Weights of the moves.
	request, heartbeat, election, partition, restart, release float64
}

func drawProfile(random *rand.Rand) profile {
	oneOf := func(values ...float64) float64 { return values[random.IntN(len(values))] }
	// A deep mistake needs several leaders in a row that each make progress. So half of the
	// clusters have few of the faults that prevent it.
	isCalm := random.IntN(2) == 0
	noise := func(values ...float64) float64 {
		if isCalm && random.IntN(5) > 0 {
			return 0
		}
		return oneOf(values...)
	}
	return profile{
		nodes: int(oneOf(3, 5, 5, 5)), // only with five does a minority have a follower

		drop:      noise(0, 0.03, 0.2),
		hold:      noise(0, 0.05, 0.3),
		duplicate: noise(0, 0.03, 0.1),
		reorder:   oneOf(0, 0.2, 1),
		holdReply: noise(0, 0, 0.3),
		interrupt: noise(0.01, 0.05, 0.2),

		oneWay: oneOf(0, 0.5, 0.5),
		heal:   oneOf(0.3, 0.8),

		comeback:  oneOf(0.2, 0.5, 0.8),
		rival:     noise(0, 0.1, 0.5),
		slowRival: oneOf(0.2, 0.8),

		isolate: oneOf(0.1, 0.5, 0.6, 0.7),
		linger:  oneOf(0.3, 1, 1),
		ambush:  oneOf(0.3, 1, 1),
		rush:    oneOf(0, 0.5, 1),
		echo:    noise(0, 0.3, 0.8),

		punctual: noise(0, 0, 0.2, 1),
		depose:   noise(0.2, 0.6),
		forget:   noise(0, 0.03, 0.2),

		read: oneOf(0.1, 0.3, 0.6),
		cas:  oneOf(0, 0, 0.3),

		request:   oneOf(1, 3, 6),
		heartbeat: oneOf(1, 2, 4),
		election:  oneOf(1, 2, 4),
		partition: oneOf(0.1, 0.5, 2),
		restart:   oneOf(0, 0.2, 1),
		release:   noise(0, 0.3, 2),
	}
}
