// Package systemtest has the tests of the whole bench, and nothing else. Most run nodes that are
// functions, in virtual time.
//
// The files advice_*_test.go test the advice on mistakes, and luck_*_test.go how often faulty nodes
// pass a challenge. catalog_test.go lists the verdicts and anomalies of correct and faulty nodes,
// over many seeds. The files harness_*_test.go have no tests:
//
//	run          toyOptions and mustRun, with which most tests begin
//	command      typeTest and mustType, which run a command line of maelraft test
//	series       take and runCampaign, which run a challenge, the course or a campaign
//	toy          a node with a defect that a name selects; the test binary can also run as one
//	toy_members  the toy's replies to admin requests
//	sketch       an event loop, on which a test writes a small node of its own
//	mistake      a faulty sketch, the advice that it must get, and its last screen
//	light        runLight, which only drives and checks a sketch, and costs less than a whole test
//	disk         a sketch for any workload, whose disk loses updates in a kill
//	raft         a plain Raft with optional bugs, for the scenarios
//	ring         a request for io_uring
//	files        helpers that read and write files
package systemtest
