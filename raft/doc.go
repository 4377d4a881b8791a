// Package raft implements one member of a Raft cluster: the algorithm of the paper, which is
// package core, and the extensions that a production cluster needs.
//
// A [Node] has no goroutine, clock, disk or network. Its caller passes it inputs, each with the
// current time, and processes the resulting [Batch] (node.go). Package driver is that caller in a
// real program, and package sim for a whole cluster in virtual time. docs/library.md is the manual.
//
// Package core does not depend on the extensions. Each extension is one file here, whose opening
// comment says what it does and why it is safe. extensions.go connects them.
//
// # A tour
//
// For each row, read the section and the file, and follow the rule in the scenario test
// (testdata/README.md). The mutant in scripts/mutants/gallery shows what goes wrong without the
// rule. "Thesis" is Diego Ongaro's dissertation, "Consensus: Bridging Theory and Practice".
//
//	paper            file                   scenario        mutant
//
//	Figure 2, State  core/core.go           votes_survive   vote-not-saved
//	§5.2             core/election.go       election        two-votes-per-term
//	§5.2             core/election.go       split_vote      candidate-votes-again
//	§5.3             core/replication.go    lost_reply      reply-names-the-log-end
//	end of §5.3      core/flow.go           conflict        no-conflict-hint
//	§5.3, Figure 7   core/replication.go    figure_7        truncate-never
//	§5.4.1           core/log.go            figure_7        longer-log-wins
//	§5.4.2, Figure 8 core/replication.go    figure_8        figure-8
//
//	§6               core/configuration.go  joint           joint-counted-as-one
//	§6               membership.go          removed_leader  removed-leader-stays
//	§7               snapshots.go           snapshot        snapshot-rolls-back
//	§8               proposals.go           exactly_once    earlier-terms-are-not-waited-for
//
//	thesis §3.10     transfer.go            transfer        transfer-votes-are-ignored
//	thesis §6.4      reads.go               read            read-without-a-round
//	thesis §6.4.1    lease.go               lease           promise-not-kept
//	thesis §9.6      prevote.go             pre_vote        no-pre-vote
//
//	in neither       earlycommit.go         early_commit    early-commit-before-the-sync
//	                 stored.go                              spooled-snapshot-rolls-back
//	                 witness.go             witness         witness-gets-commands
//	                 addresses.go                           address-outlives-its-member
//	                 incarnations.go                        old-incarnation-deposes
//	                 backlog.go                             slow-follower-takes-all
//	                 busy.go                                busy-node-repeats-commands
//	                 changes.go                             old-change-counts
//	                 check.go                               two-leaders-accepted
//	                 committed.go                           commit-index-is-forgotten
//	                 lag.go                                 who-answers-has-the-log
//	                 overtaken.go                           lost-requests-are-missed
//	                 retire.go                              retiring-node-is-the-target
//	                 retransmit.go                          timeout-is-a-loss
//	                 rollback.go                            forgotten-request-counts
//	                 slow.go                                slow-peer-sets-the-timeouts
//	                 slow_leader.go                         slow-leader-stays
//	                 snapshots_send.go                      window-is-repeated
//	                 thrifty.go                             quiet-for-ever
//	                 timing.go                              time-outs-stay-as-they-were
//
// "make bug BUG=name" runs a cluster with a mutant. DIVERGENCE.md lists the differences from the
// paper.
package raft
