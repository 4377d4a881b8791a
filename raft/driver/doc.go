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
// # Contract
//
// "User code" is everything that the program passes in: the state machine, the storage, the codec,
// Send, Refused, the log handler and the callbacks. Each rule names its test.
//
// Calls return.
//
//   - Apply, Read and Change return as soon as their context is done, even if user code hangs.
//     Propose, Query and Ask return within their limit, and call back exactly once, at most 50 ms
//     after it. (TestCallsReturnWhileUserCodeHangs, TestCallsReturnWhileInboxIsFull)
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
//     reuse its memory afterwards. (TestRequestIsReadOnlyDuringTheCall)
//   - A panic never ends the process once New has returned. A panic in Encode fails that request.
//     After a panic in a callback or the log handler, the node continues. Any other panic takes
//     the node out of the cluster until it is restarted. (TestPanicInUserCode)
//
// A slow state machine causes no election.
//
//   - The node keeps sending and answering heartbeats during any call of the state machine.
//     (TestSlowApplyCausesNoElection, TestSlowSnapshotCausesNoElection,
//     TestSlowRestoreCausesNoElection)
//   - When the state machine is Settings.MaxRequestBytes behind, its node refuses requests with
//     raft.ErrOverloaded, and adds no commands to its log until it has caught up.
//     (TestSlowLeaderIsThrottled, TestSlowFollowerIsThrottled)
//
// Errors name their cause.
//
//   - An error that matches raft.ErrUnknown means that the command may have been executed, or may
//     be executed later. Any other error means that it never will be. (TestErrorsNameTheirCause)
//   - An error also matches its cause, if there is one: the context's error, [ErrStopped],
//     [ErrStorage], raft.ErrFull, raft.ErrTooLarge, [ErrEncoding], [ErrUnreadable], [ErrRestore] or
//     [ErrPanic]. Use errors.Is, not ==. (TestErrorsNameTheirCause)
//   - The node waits for a storage that is full. Any other storage error takes it out of the
//     cluster until it is restarted. (TestFullDisk, TestStorageFailure)
//
// Large states are streamed.
//
//   - With Settings.StreamSnapshots, a [Streamer] and a [Spooler], no snapshot is whole in memory,
//     and its chunks are read and written beside the node's loop. (TestSlowStreamedTransfer)
//   - Without that setting, the driver calls no method of either. (TestStreamingIsOptIn)
//
// Stored membership wins.
//
//   - Settings.Members counts only when the storage is new. (TestStoredMembershipWins)
package driver
