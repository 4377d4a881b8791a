// Package wal is a write-ahead log that stores a Raft node's term, vote, log and snapshot in a
// directory. Synced data survives a process kill or a power failure at any moment. It implements
// driver.Storage.
//
// # How it works
//
// A directory holds one log file, called a generation. The file starts with a head: the node's
// identity, the snapshot, and the state and entries at the time of its creation. Each batch then
// appends records, which are never modified. Compaction writes the next generation under a
// temporary name, syncs it, renames it, syncs the directory, and only then removes the old one. So
// a generation with its final name always has a complete head, and only the newest one matters.
// FORMAT.md specifies every byte.
//
// [Storage.Stage] writes a snapshot in the background, from another goroutine. The switch to the
// next generation then takes time proportional to the entries after the snapshot, not to the state.
// [Storage.Spool] does the same for a state that is streamed, and [Storage.LoadStored] leaves the
// state in the file, so that it is never whole in memory.
//
// A file that is mostly obsolete is rewritten even without a new snapshot. Otherwise it would grow
// without bound while elections keep failing.
//
// Every record carries its own offset, and the length of the file that was durable when it was
// written. That distinguishes a torn write from corruption: bytes that a later record declares
// durable cannot have been torn, and no crash moves a record. In the last batch, a torn write shows
// by its zeros. Open truncates a torn tail and logs a warning. It refuses a corrupt file, and
// deletes nothing.
//
// [Storage.Scrub] finds corruption while the node runs. A new generation takes its entries from
// memory, so the next snapshot repairs it.
//
// Two records near the start of the file, the seals, state the durable length too, so that the
// evidence does not vanish with the end of the file. Each batch overwrites one of them, and they
// then cover all batches before it. [Storage.Close] and Open make them cover the whole file.
//
// One process uses a directory at a time. It locks the directory itself and the log file, so there
// is no lock file whose deletion would admit a second process. Sync fails if the log file has been
// cut or deleted, and Open refuses a directory that once had a log and has lost it.
//
// Every batch record contains the term and the vote, and a batch that changes them writes them
// twice. Open recovers them even from intact records after a torn one.
//
// # Limits of the guarantee
//
// After a crash, zeros in the batch that was synced last, or its loss, can look like a torn write.
// An older copy of the file is a valid log. A directory whose files were all deleted while no node
// ran looks new.
//
// Open cuts off a torn tail before it writes the term and the vote that it has recovered from that
// tail. A second crash or a full disk in between loses them.
//
// # Reading order
//
//	record.go     record framing, and the search for intact records after a bad one
//	encode.go     the bodies of records
//	read.go       replay of a file; torn tails and corruption
//	torn.go       what a crash can leave of the last batch
//	seal.go       the records that state how much of a file is durable
//	open.go       Open: finds the newest generation and checks its identity
//	settle.go     makes the replayed data durable
//	storage.go    Load, Write, Sync: the driver.Storage
//	generation.go compaction into the next generation
//	draft.go      the file of a future generation
//	stage.go      background writing of the next generation's snapshot
//	spool.go      the same for a state that is streamed
//	stored.go     reading a snapshot's state from its file
//	rewrite.go    rewriting a file that is mostly obsolete
//	scrub.go      reading the file again while the node runs
//	errors.go     errors, with advice for the operator
//	fs.go         the file system interface
//	dir.go        its implementation; system_*.go and sync_*.go are specific to the system
//	inspect.go    read-only access to a directory
//	salvage.go    reading the intact part of a damaged log
//	migrate.go    directories of earlier releases; format2.go has what only the oldest needs
//
// The tests use a simulated file system, internal/testkit/simfs, and so do those of raft/sim.
//
// This package imports only raft, raft/core, internal packages, the standard library and, on
// Linux, golang.org/x/sys/unix.
package wal
