// Package systemtest tests whole nodes and clusters, as a client, a peer or an operator sees them.
// It has only tests, and they use no private name of another package.
//
// # The harness
//
// The files harness_*_test.go have no tests. They build on internal/testkit/testcluster, which
// carries lines of JSON as Maelstrom does, with a latency and with links that a test can cut. It
// checks every line against the protocol, and fails the test at a reply that no request awaits.
// Methods such as want play the clients. There are three kinds of clusters:
//
//   - A cluster runs nodes in this process. Inside synctest.Test, time is virtual and a sleep costs
//     nothing. With launchAlone there is one real node, and the test plays its peers.
//   - A dynamicCluster is a cluster whose nodes can join with a new incarnation, as under serve.
//   - The type processes runs real processes: the test binary, in the role of maelraft.
//
// A site is a cluster of serve, on real ports and in real time, with the operator's commands and
// with helpers that damage its files. Where a test needs a user's service, it takes queueService.
//
// Most tests begin like this. The nodes stop when the function returns.
//
//	synctest.Test(t, func(t *testing.T) {
//		c := startCluster(t, 10*time.Millisecond, three...)
//		c.want("write_ok", "n1", "write", `"key":1,"value":2`)
//		c.isolate("n1", true)
//		c.want("read_ok 2", "n2", "read", `"key":1`)
//	})
//
// # Which file tests what
//
// Each line has a file without its suffix _test.go, its subject, and the code in maelstrom/internal
// that it mainly tests.
//
//	linkv              requests, and read modes           node/requests.go, node/builtin
//	service            a user's service                   node/service.go, node/executor.go
//	bad_commands       panics, and --skip-entries         node/machine.go, node/codec.go
//	catchup            what nodes say of a snapshot       node/transfers.go, node/metrics.go
//	proxy              a non-member forwards requests     node/proxy
//	proxy_estimates    its stale estimates are corrected  node/proxy
//	proxied            a member serves those              node/proxy
//	membership         requests that change the members   node/admin.go, node/changes.go
//	incarnations       names that are used again          node/incarnations.go, node/members.go
//	transfer           leadership transfer                node/admin.go
//	shutdown           signals, and the end of stdin      node/node.go, stdio/node.go
//	redelivery         old messages after a restart       node/peers.go, stdio/init.go
//	overlay_relay      detours around cut links           node/overlay/link.go, relay.go
//	overlay_copies     messages that are sent twice       node/overlay/copies.go
//	overlay_timeout    replies before a client times out  node/overlay/timeout.go
//	garbage_clients    invalid lines and requests         stdio/gate.go
//	garbage_peers      invalid and false peer messages    node/peers.go, node/overlay/relay.go
//	fuzz               arbitrary lines and proxy replies  stdio/gate.go, node/proxy
//	large_requests     limits of size                     node/codec.go, stdio/packed.go
//	large_replies      fairness on a slow stdout          stdio/output.go, node/proxy
//	official_client    use of Maelstrom's Go client       stdio/node.go, stdio/clientlog.go
//	member_command     the command member                 operator/admin
//	compare            status --compare                   node/comparison.go, node/compare
//	failed_node        status and exit after a failure    node/remedy.go, node/status.go
//
// These files mainly test package maelstrom itself, and the packages beside it:
//
//	serve              RunServer                          server.go
//	serve_unix         signals and flags of serve         serve.go
//	backup             backup, restore, and then serve    operator/backup.go, restore.go
//	ownership          a wrong or locked directory        storage
//	refused_start      a refused start changes no file    operator, server
//	damaged_log        commands on a damaged log          operator/stopped.go, with raft/wal
//	damaged_directory  damage to any file; lost writes    server, with raft/wal
//	process            exit codes, and real pipes         node.go, options.go
//	logs               the log on stderr                  logs
//	longrun            memory and catching up under load  the whole node
//	stall_linux        delays by large requests           the whole node
package systemtest
