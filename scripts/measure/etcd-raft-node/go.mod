// Our comparison node on etcd/raft, apart from the product so that its go.mod stays small.
module maelraft/scripts/measure/etcd-raft-node

go 1.27.0

require (
	github.com/jepsen-io/maelstrom/demo/go v0.0.0-20251128144731-cb7f07239012
	go.etcd.io/raft/v3 v3.7.0
	google.golang.org/protobuf v1.36.12
)
