// Package workbench is a test bench that does for a node in any language what
// `maelstrom test` does, without a JVM: it starts N copies of a program,
// speaks Maelstrom's line protocol with them over stdin and stdout, carries
// their messages with latency and faults, drives client operations, and
// judges what the clients saw.
//
// It is a black box bench. It knows nodes only by what they print, so it may
// import neither maelraft/raft, maelraft/kv nor maelraft/maelstrom.
//
// This package holds Options, Run and Check, and puts the others together.
// From the ground up they are:
//
//	clock      time, exact sleeps, random streams, the bench's own standstills
//	protocol   what a line on a node's stdout must look like
//	history    what clients asked and were told; its files, and Maelstrom's
//	checker    verdicts and anomalies; in its folders registers, sets,
//	           counters, logs and transactions
//	network    queues, delays, cuts, the journal of all messages; services
//	process    node programs, from start to death
//	members    who is a member of the cluster, and who leads
//	faults     when a fault comes, whom it hits, what it does
//	workload   the seam, and a folder for each workload
//	load       set-up, operations, final operations
//	benchtest  tests of workloads in memory, in virtual time
//	figures    latencies, outages, what could have been served
//	report     the block a person reads, and the page a person looks at
//
// The nodes may also be machines that run already: running.go, and the package transport, which
// knows how to ask them.
//
// To add a workload, write its folder, and add it to workloads.go. What it says in Help is what
// `maelraft help` shows.
//
// Where Maelstrom has a habit that hides bugs, the strict form is the default
// and --maelstrom-quirks brings the habit back, for figures that stand beside
// Maelstrom's own. The quirks are: a node that prints a bad line is silenced
// and not failed; in lin-kv, reads come from the first block of threads only,
// a key is retired by processes and not by operations, and the first free
// thread is preferred; null passes for no value and for an empty list;
// seq-kv may go back in time; eleven nodes cannot run lin-kv; a delay is cut to
// whole milliseconds once more when its message is taken.
//
// --nemesis kill sends SIGKILL and later starts the program again with the same arguments; a new
// client sends it init. By default all messages to a node that is down are lost. With --redeliver
// the bench behaves as upstream Maelstrom: it keeps the oldest ten and delivers them to the new
// process, which may therefore read requests, and replies to its predecessor, before init. A node
// finds its data again through --data-flag, or through an argument that it expands itself, as in
// -- --data-dir "$(mktemp -d)/{node}". Such a directory must be empty when a test starts.
//
// --nemesis membership asks nodes for changes of the membership, in the admin
// protocol of the package members. A program that does not answer such requests
// is refused at the start.
//
// One courtesy is asked of a node and can be done without: to answer `status`
// with status_ok {role, term, ...}: then the figures know who leads
// and leader-cut knows whom to cut. Maelstrom never sends this type and a node
// may die of it, so unless told otherwise the bench first asks a throwaway
// node, a cluster of one named probe0.
//
// Everything random comes from Options.Seed through independent streams: the
// k-th operation, the k-th delay of a link and the fault timetable depend on the
// seed alone. What depends on the nodes as well is which client happens to be
// free, and hence the interleaving; and, of the changes of the membership, what
// the configuration in force makes of a draw, and when.
package workbench
