// Package driver runs a node of package raft for a program that has its own [StateMachine].
//
// [Start] starts a node. [Driver.Apply] has the cluster execute a command, and [Driver.Read]
// answers a query. The program provides the network: messages leave through Options.Send and arrive
// through [Driver.Receive].
//
// A Driver is a loop with a clock around a [Replica], which is a node with its storage and its
// state machine. [Replica.Drain] persists, sends, applies and replies, in the order that Raft's
// safety requires. The simulator calls it too, so that order is tested with everything else.
// The state machine runs in a second goroutine, behind one ordered queue (queue.go).
//
// # When your code is called
//
// The following calls run serially in the state machine's goroutine, so they need no lock among
// each other. They run concurrently with the node's loop.
//
//   - Apply: once for each committed command, at every node that has a state. After a restart, it
//     is called again for the commands after the last snapshot.
//   - Query: once for each read, at the node that serves it. [Driver.Backup] is one or more reads.
//   - Snapshot: for a snapshot, a backup or a hash, to measure the state, before an entry of
//     Options.SkipEntries, and before a restore of zero bytes. [Capturer] and [Streamer] have
//     methods that take its place.
//   - Restore: at the start, if there is a snapshot or a backup. On a running node, for each
//     snapshot from the leader, and to undo a skipped command. The driver omits the call if both
//     the snapshot and the state have zero bytes.
//   - The JSON methods in a machine that is no [Snapshotter]: in place of Snapshot and Restore, and
//     once at the start, to record the initial values.
//   - Known and Prepare: for each command, at the node where it is submitted. Prepare is called
//     only for a command that is not known.
//   - Skip: after Apply has panicked at an entry of Options.SkipEntries.
//   - Charged: before the first command, at each snapshot and restore, and once a second while the
//     state changes.
//   - Codec.Decode: before a command is proposed, and before Apply, Skip or Query.
//   - The callback of a command or query that has succeeded.
//
// These calls run in the node's loop:
//
//   - Send, for each batch with messages, and Refused.
//   - The storage's Load or LoadStored, and SpillDir, once at the start. Write and Sync for each
//     batch with changes, and VerifyStored and Scrub once a second. Rewrite after damage.
//
// These calls may run concurrently with all of the above:
//
//   - The function that Capture or CaptureStream has returned, and likewise for [Driver.HashWith].
//     It is called at most once, and never during another capture, so a machine may reuse one
//     buffer. A backup and a snapshot wait for each other while commands go on. A hash belongs to
//     one index, so commands wait with it.
//   - The storage's Stage or Spool, for each snapshot, the methods of spools and stored states, and
//     the function that Scrub has returned.
//   - Codec.Encode, the log's handler and all other callbacks, also concurrently with themselves.
//
// # Temporary files
//
// A stream of more than 1 MiB passes through temporary files in two cases: for a backup, whose
// reader may be slow, and inside a session.Machine, which needs the length first. A kv.Store needs
// no files, because its captures may overlap. The files are in the storage's SpillDir (see
// [Spooler]), and what does not fit there goes to $TMPDIR.
//
// The files only borrow their space. When the log or a snapshot leaves less than about 48 MiB free,
// or reaches a quota, the node moves them to $TMPDIR. If that is missing, full or on the same disk,
// they go to memory, and the node logs a warning. So if backups are slow and a second copy of the
// state does not fit in memory, give either directory room for that copy.
//
// # Contract
//
// "User code" is everything that the program passes in: the state machine, the storage, the codec,
// Send, Refused, the log handler and the callbacks. Each rule names its test.
//
// Calls return.
//
//   - Apply, Read, Change and WaitForLeaderChange return as soon as their context is done, even if
//     user code hangs. Propose, Query and Ask return within their limit, and call back exactly
//     once, at most 50 ms after it. (TestCallsReturnWhileUserCodeHangs,
//     TestCallsReturnWhileInboxIsFull, TestWaitForLeaderChange)
//   - Every pending request ends at most 50 ms after Stop is called, even if user code hangs.
//     Receive, Lost and Hears wait only while the inbox is full, and never beyond Stop.
//     (TestStopWhileUserCodeHangs, TestCallsReturnWhileInboxIsFull)
//   - The one exception is Codec.Encode, which runs in the caller's goroutine: while it hangs, that
//     call does not return. It delays no other call. (TestHangingEncodeDelaysOnlyItsCaller)
//
// Stop is final.
//
//   - When Stop returns, the driver's goroutines have finished, including the one that writes a
//     snapshot, and every callback of a pending request has returned. The program may close the
//     storage. Stop therefore waits for user code that hangs; [Driver.Shutdown] bounds that wait.
//     (TestStopWhileUserCodeHangs)
//   - After Stop no user code runs, except that Propose, Query and Ask refuse a new request through
//     its callback before they return. Messages are discarded. (TestCallsAfterStop)
//   - Stop interrupts a [Streamer] that writes or restores a snapshot: its writer or reader fails.
//     Stop waits for the stream of a backup. (TestStopInterruptsASnapshot,
//     TestStopInterruptsARestore)
//   - Stop may be called more than once, concurrently, and after New with or without Run.
//     (TestStopInEveryState)
//   - Called from user code that the driver is running, Stop cannot wait for its own caller. It
//     returns at once, and the node stops after its current work. (TestStopFromUserCode)
//
// User code is isolated.
//
//   - No user code runs under a mutex of the driver or the node, so all of it may call Status,
//     Full and Stop, and submit requests with Propose, Query and Ask. It should not wait for their
//     results, which may depend on its own return. (TestUserCodeMayCallTheDriver)
//   - A command, query or change is read only during the call that submits it. The caller may
//     reuse its memory afterward. (TestRequestIsReadOnlyDuringTheCall)
//   - A panic never ends the process once New has returned. A panic in Query or Encode fails that
//     request, one in Decode counts as its error, and one in a capture fails that snapshot. After
//     a panic in a callback or the log handler, the node continues. Any other panic takes the node
//     out of the cluster until it is restarted. (TestPanicInUserCode, TestPanicEndsItsRequest)
//
// A slow state machine causes no election.
//
//   - The node keeps sending and answering heartbeats during any call of the state machine.
//     (TestSlowApplyCausesNoElection, TestSlowSnapshotCausesNoElection,
//     TestSlowRestoreCausesNoElection)
//   - When the state machine is Settings.MaxRequestBytes behind, its node refuses requests with
//     raft.ErrOverloaded, and adds no commands to its log until it has caught up.
//     (TestSlowLeaderIsThrottled, TestSlowFollowerIsThrottled)
//   - [Driver.Hung] and the log name a call that does not return. (TestHungMachineIsNamed)
//
// Errors name their cause.
//
//   - An error that matches raft.ErrUnknown means that the command may have been executed, or may
//     be executed later. Any other error means that it never will be. (TestErrorsNameTheirCause)
//   - An error also matches its cause, if there is one: the context's error, [ErrStopped],
//     [ErrStorage], raft.ErrFull, raft.ErrTooLarge, [ErrEncoding], [ErrUnreadable], [ErrRestore],
//     [ErrPanic], an [EntryError] or a raft.ConflictError. Use errors.Is, not ==.
//     (TestErrorsNameTheirCause, TestConflictFailsTheNode)
//   - The node waits for a storage that is full, and repairs a damaged [Scrubber] from memory. Any
//     other storage error takes it out of the cluster until it is restarted. (TestFullDisk,
//     TestFlippedBitLosesNothing, TestStorageFailure)
//   - [Driver.StaleBackup] then still gives the state. (TestStaleBackupNeedsAnIntactState)
//
// Problems with the storage are reported.
//
//   - [Driver.Trouble] says whether the storage has failed, hangs, is full, is damaged or takes no
//     snapshot. The log has the start and the end of each problem once. (TestHungStorageIsReported,
//     TestFullAndFailedStorageAreReported, TestHungSnapshotIsReported)
//   - While the storage hangs, WaitForLeaderChange reports no leader, and Receive, Lost and Hears
//     do not wait. (TestHungStorageIsReported, TestHungStorageDoesNotBlockTheTransport)
//   - Even an idle node fails if a [Verifier] has lost data. (TestIdleNodeVerifiesItsStorage)
//   - A snapshot that finds the storage full is tried again after a delay of one to eight seconds,
//     or as long as it took. (TestFailedSnapshotIsReportedAndRetried)
//
// Large states are streamed.
//
//   - With Settings.StreamSnapshots, a [Streamer] and a [Spooler], no snapshot is whole in memory,
//     and its chunks are read and written beside the node's loop. (TestSlowStreamedTransfer)
//   - Without that setting, the driver calls no method of either. (TestStreamingIsOptIn)
//
// Every node executes every committed command.
//
//   - A command that does not decode is refused with [ErrUnreadable] at the node where it is
//     submitted, before it is forwarded or appended. (TestUnreadableCommandIsRefused)
//   - A node that cannot decode a committed command leaves the cluster. It applies nothing further,
//     answers no read, gives no backup and takes no later snapshot. Its log, [Driver.Err] and the
//     errors of its requests name the index and the cause. (TestUnreadableEntryStopsTheNode)
//   - A panic in Apply has the same effect. Its [EntryError] names the entry, and matches
//     [ErrPanic]. (TestPanicInApplyNamesItsEntry)
//   - The default codec refuses with [ErrEncoding] what it would alter, gives Apply and Query the
//     same value, and does not decode a command that sets an unknown field; see [JSON].
//     (TestJSONRefusesWhatItWouldAlter, TestApplyAndQuerySeeTheSameValue, TestJSONUnknownFields)
//   - The log gets the command that a [Preparer] returns. (TestPreparedCommandEntersTheLog)
//   - Options.SkipEntries is the only way past a command that no version decodes or applies. A
//     listed entry is skipped only if it fails. (TestSkipEntries, TestSkippedPanicIsUndone)
//
// Snapshots hold the whole state.
//
//   - If the state machine embeds another one and overrides a method, the driver uses no promoted
//     method that would bypass the override; see [Optional]. (TestOptionalMethods,
//     TestEmbeddingMachineKeepsItsState)
//   - A machine that is no [Snapshotter] is stored as JSON, or else refused at the start.
//     (TestMachineThatJSONWouldAlterIsRefused, TestRestoreKeepsNoDeletedEntry)
//   - [Driver.Backup] uses the same methods as a snapshot. (TestEmbeddingMachineKeepsItsState,
//     TestStreamingIsOptIn)
//   - [Driver.Hash] hashes the bytes of a backup, as they are after exactly the given entry.
//     (TestHashIsOfTheStateAtItsIndex, TestHashOfAnIdleNodeIsThatOfItsBackup, TestHashFails)
//   - [StartFromBackup] changes only a new storage, and only after the state machine has accepted
//     the state. (TestStartFromBackup, TestStartFromBackupRefusals)
//
// A capture does not harm the state machine.
//
//   - One capture is alive at a time, whether for a snapshot, a backup, a hash or a measurement.
//     (TestOneCaptureIsAliveAtATime, TestMeasurementsAndSnapshotsDoNotOverlap)
//   - Backups and snapshots take turns. (TestBackupsDoNotStarveSnapshots)
//   - No capture waits for the reader of a backup. (TestUnreadBackupDelaysNoSnapshot)
//   - Snapshot may return the machine's own bytes, and Restore may keep those that it gets.
//     (TestMachineMayKeepTheBytesOfASnapshot)
//   - An empty slice is a state. Before it restores one, the driver captures the state to see
//     whether that is empty already. (TestDrainedStateHasSnapshotsAndBackups,
//     TestEmptySnapshotIsRestored)
//   - Otherwise the start calls no Snapshot. If Settings turns snapshots off, nor does the node,
//     unless the program asks for it. (TestStartCallsNoSnapshot,
//     TestSnapshotsThatAreOffAreNotTaken)
//
// A failed snapshot does not replace the log.
//
//   - A snapshot fails by the error of a [Streamer]'s function, or by a panic in Snapshot, Capture,
//     CaptureStream or the functions that they return. The node keeps its log, serves, and tries
//     again as for a full storage. [Driver.SnapshotErr] has the cause, and the log has the first of
//     a series. (TestFailedSnapshotKeepsTheLog, TestReplicaStoresNoFailedSnapshot)
//   - A snapshot also fails if it would lose state, as [StateMachine] and [Snapshotter] describe.
//     (TestSnapshotThatOmitsStateKeepsTheLog)
//   - A backup fails in the same cases, with [ErrSnapshot]. (TestFailedCaptureFailsTheBackup)
//   - If another member stores the state, a snapshot also fails if it exceeds the node's own
//     Settings.MaxStateBytes. (TestSnapshotThatPeersWouldRefuseFails)
//
// The storage follows a state that shrinks.
//
//   - Even an idle node takes a snapshot when its state has halved, if that frees a sixteenth of
//     Settings.SnapshotBytes. It asks a [Sized] machine once a second, and measures any other in at
//     most 1 % of the time. (TestIdleNodeStoresAStateThatHasShrunk,
//     TestMeasuringTakesAHundredthOfTheTime)
//   - A measurement that may block requests waits until the node is idle.
//     (TestSlowStateIsMeasuredOnlyWhenIdle)
//
// The members are durable.
//
//   - A nil Storage is refused unless the node is, and stays, the only member.
//     (TestOnlyASoleNodeStartsWithoutAStorage, TestNodeWithoutAStorageAddsNoPeer)
//   - Settings.Members counts only when the storage is new. (TestStoredMembershipWins)
package driver
