// Package transport carries the messages of Maelstrom nodes between real machines, and lets clients
// in by HTTP. It is a carrier, not a database: what nodes say to each other is their own affair,
// and any program that runs under Maelstrom runs here without a changed line.
//
//	curl ──HTTP──► carrier ◄══ lines, TCP ══► carrier ◄──HTTP── curl
//	                 ▲ │                        ▲ │
//	          stdin  │ ▼  stdout                │ ▼
//	                 node n1                    node n2
//
// Like the workbench it is a black box: it imports neither raft nor kv. Our own node runs in the
// carrier's process, by the same code as a program.
//
// The files, in the order to read them in:
//
//	message.go      a line of the protocol, and what we have to know of it
//	carrier.go      where messages go
//	host.go         our node: how it is started, again and again
//	program.go      a node that is a program
//	services.go     what Maelstrom has beside the nodes: lin-kv, seq-kv, lww-kv and lin-tso
//	lines.go        a stream becomes lines
//	queue.go        lines become a stream, and nobody waits for its reader
//	link.go         the sending end of a connection between two nodes
//	receive.go      the receiving end
//	web.go          HTTP, for clients and for peers
//	pages.go        refuses requests of foreign web pages
//	clients.go      how a request becomes one of a Maelstrom client
//	turns.go        large requests wait for each other, and small ones for none of them
//	stream.go       many requests on one connection: the node's end
//	asking.go       the client's end
//	connections.go  how many of them there may be
//	files_unix.go   how many files the system lets us open
//	faults.go       links that lose and delay messages when they are told to
//	status.go       what a carrier says about itself and its node
//	health.go       does a node live, and does it serve?
//	metrics.go      numbers for Prometheus
//	remote.go       a node as its clients see it
//	table.go        what nodes say of themselves, for people
//	attach.go       a node that has a running cluster answer its requests
//	keys.go         each test has keys of its own
//	options.go      the command line, with every bound
//	network.go      how connections are made
//	tls.go          who may make them
//	certs.go        what they show
//	founders.go     with which nodes a cluster of our own node began
//	identity.go     who has lost its data is another node
//	serve.go        one node of many machines
//	local.go        a whole cluster on this one
//
// # Clients
//
// A request is the body of a Maelstrom message, without a msg_id, and so is the answer:
//
//	$ curl -d '{"type":"cas","key":"x","from":7,"to":9}' 127.0.0.11:4000
//	{"type":"error","code":22,"text":"the present value is not the one given as from"}
//
// The HTTP status says the same in short: 200 for everything but errors, and for these
//
//	10          501   the node does not know this type
//	11          503   not done, and never will be
//	12          400   the request makes no sense
//	14          409   given up
//	20          404   there is no such key
//	21, 22, 30  409   the state does not allow it
//	0           504   there is no answer: it may have been done, or may still be
//	others      500   likewise
//
// The carrier asks in the name of a client that no other has, and that is not used again after a
// restart. So a request that is sent twice is done twice. A client that wants to ask again without
// that gives itself a name, and numbers its requests:
//
//	$ curl -d '{"type":"write","key":"x","value":7,"msg_id":1}' '127.0.0.11:4000/?client=alice'
//	{"type":"write_ok","in_reply_to":1}
//
// Asked again, here or at another node, our own node does nothing and answers the same; who asks
// much has its older requests forgotten (package maelstrom, Copies). No more than eight copies of a
// request wait for its answer here; others hear at once that there is none yet. Only 11 is about
// the node that says it: another one that was asked may do it yet. The name is for one life of one
// client: who begins anew takes another. (Some programs have another node answer than the one that
// was asked. They are no use to clients with names.) It has at most 128 letters, digits, and . _ -
// between them, and is not that of a node or of a service.
//
// Who asks much need not make an HTTP request of each question. After an upgrade every line is a
// request, or an answer, which comes as soon as it is there. In Python:
//
//	import json, socket
//	node = socket.create_connection(("127.0.0.11", 4000))
//	node.sendall(b"GET /stream HTTP/1.1\r\nHost: n1\r\nConnection: Upgrade\r\nUpgrade: maelstrom\r\n\r\n")
//	lines = node.makefile("rw")
//	while lines.readline().strip():  # what HTTP says to that
//	    pass
//	for key in range(3):
//	    print(json.dumps({"type": "write", "key": key, "value": 7, "msg_id": key}), file=lines, flush=True)
//	for _ in range(3):
//	    print(lines.readline(), end="")  # {"type":"write_ok","in_reply_to":0}
//
// Any msg_id will do, or one that is good for all of a client's life if it has given its name, by
// GET /stream?client=alice. Sixteen requests may be open at first, and as its answers are read up
// to a thousand; a node takes no more from all streams, and others wait until there are fewer. A
// line that is no request is answered, without in_reply_to. A client that shuts down its own end
// still gets its answers, and so does curl with a file of requests (-X GET -T FILE), at the end of
// which the stream ends. Programs in Go have Remote.Ask.
//
// Nodes answer before their clients give up, which is after Maelstrom's second, or
// --client-timeout. GET /status says how long that is.
//
// # New nodes
//
// A new cluster begins when all nodes of --peers are there, and then goes on with any majority. To
// add machines, start them with a longer list, start the others again with that list, one by one,
// and ask for
//
//	$ curl -d '{"type":"add_voter","node":"n4"}' 10.0.0.1:4000
//
// That is refused as long as a machine that is there has not been told of n4. A new node begins
// when it finds somebody who hears the leader.
//
// Programs of --bin are told the list and nothing else, as under Maelstrom. One that ends is
// started again. Say --no-restart if it keeps in memory what it has promised to others, or give it
// a directory, by --data-flag=--its-flag. Its services get the new machine by add_voter, too, sent
// to /services.
//
// A node of our own that has lost its data has lost what it has promised to the others, its votes
// above all. They know it by a word in identity.json, which is kept with the data, and tell that
// those that come later. So it cannot come back as if it were new. Remove it, and add a node with a
// new name. Likewise, nodes of two clusters of one name do not talk with each other.
//
// # When a node ends
//
// The kernel breaks the connections of a process that ends, and refuses new ones. So our own node
// does not wait for an election time-out: when the leader has ended, another one leads some
// milliseconds later. If the whole machine is lost, or the network, that takes the time-out.
//
// # Services
//
// A program may ask lin-kv, seq-kv, lww-kv and lin-tso, as under Maelstrom. Beside it runs a node
// of our own that answers, and those of all machines are one cluster: what a program has written
// there survives its own end, and that of any minority of the machines. All four are linearizable,
// which is more than Maelstrom's seq-kv and lww-kv are, so a program that needs no more than those
// promise is right here, too. What waits for a majority longer than a client would is answered with
// 11 or 13, and never with 0, which Maelstrom's Go client takes for success.
//
// They have keys of their own in one store, which POST /services shows to people. It takes what our
// own node takes, and so a machine that is gone for good can be removed there:
//
//	$ curl -d '{"type":"read","key":["seq-kv","sum"]}' 127.0.0.11:4000/services
//	$ curl -d '{"type":"remove","node":"n3"}' 127.0.0.11:4000/services
//
// The data are in services/, beside the node's directory.
//
// # Faults
//
// With --faults, POST /faults says what is wrong with the links of a node from now on:
//
//	{"cut":["n2"]}                              nothing passes between it and n2
//	{"from":{"n2":{"loss":1}}}                  it does not hear n2, which hears it
//	{"to":{"n2":{"delay_ms":100,"loss":0.1}}}   n2 gets its messages later, and not all of them
//	{}                                          nothing is wrong
//
// With "for_ms":5000 they end by themselves after five seconds; an hour is the most. Each POST
// replaces the faults before it, and GET /faults shows those in force.
//
// Services are out of their reach, as partitions do not touch those of Maelstrom.
//
// It is the carrier that drops and delays, not the network. A firewall does it better, but needs
// root. This cuts one link of a local cluster on Linux, shows what is wrong, and heals it:
//
//	$ nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; }
//	  add rule inet cut in ip saddr 127.0.0.12 ip daddr 127.0.0.13 drop'
//	$ maelraft status 127.0.0.11:4000 127.0.0.12:4000 127.0.0.13:4000
//	ENDPOINT         ID  VERSION  DB SIZE  IS LEADER  ...  ERRORS
//	127.0.0.11:4000  n1  v1.0.0   610 B    false      ...
//	127.0.0.12:4000  n2  v1.0.0   610 B    false      ...  does not hear n3
//	127.0.0.13:4000  n3  v1.0.0   610 B    true       ...  does not hear n2
//	$ nft delete table inet cut
//
// # Operators
//
// GET /status says how a node and its links are, /livez and /readyz whether it can go on and
// whether it serves, and /metrics has numbers for Prometheus. maelstrom/README.md lists them.
//
// # Logs
//
// What changes is one line on stderr, which with --local goes to a file for each node: links up and
// down, connections that are refused, and from our own node role, term, leader and members. The
// lines of all nodes, in the order of time, tell what a fault has led to:
//
//	$ sort maelraft-data/*.log | grep -E 'msg=leader|link'
//	time=2026-12-23T12:54:14.518Z level=INFO msg="link down" node=n3 to=n1 why="closed by the other end"
//	time=2026-12-23T12:54:15.270Z level=INFO msg=leader node=n3 term=2 leader=n3 last=1 commit=1
//	...
//
// # Tests
//
// Whoever starts nodes to test them can test machines that run already: Attach makes nodes that
// hand on requests. maelraft test --cluster has them inside, and for the official Maelstrom there
// is
//
//	$ maelstrom test -w lin-kv --node-count 3 --bin bin/maelraft -- attach 10.0.0.1:4000,10.0.0.2:4000,10.0.0.3:4000
//
// If the nodes have certificates, it is attach --tls $PWD/certs, as Maelstrom starts programs in a
// directory of its own.
//
// What such a test calls key 1 is another key in the cluster, so that the next test finds it empty,
// and nothing else is touched. Workloads without keys, such as broadcast, want a new cluster each
// time.
//
// # What can go wrong
//
// Messages between nodes may be lost: if a link is down, or its queue is full. Nothing that a peer
// or a client does makes a node wait. Bodies, lines, queues and connections have bounds, in bytes
// where bytes matter, and whoever exceeds them is told so.
//
// While large requests and answers fill more than half of the 64 MB that a node has for them, a
// connection ends whose client sends or reads less than 35 KB of them in a second.
//
// A request has a hundred members at most, besides those in its values.
//
// Nodes may be so far from each other that a message and its answer take 0.7 s. A request may need
// two such round trips, so say --client-timeout 5000 there; and also where the largest values take
// half a second from one node to another.
//
// Requests take turns with those of about their size, so that small ones are not late behind large
// ones: a node has half a megabyte of those up to 8 KiB at a time, and as much of larger ones.
// Reads, whose answers may be large, and changes of the members have turns of their own. While
// answers come late, as on a slow network, there is less at a time, and so they come in time. One
// that gets no turn in half of its client's time is refused, with 11.
//
// Of the requests that come by POST, or are the only open ones of their streams, a node has a
// thousand at a time, too. Others wait until there are fewer, and those that come by POST are
// refused, with 11, when their clients' time is over.
//
// What a client has asked that hangs up before its turn is not done. So nobody waits behind those
// who have gone.
//
// Clients may have 6,000 connections, or fewer where the system lets a process open fewer than
// about 6,100 files (ulimit -n). While more than five of six are taken, an answer ends its
// connection, and says so (Connection: close): more clients can take turns, and none of their
// requests is lost. Of too many, the one that has been idle for longest is closed. One whose client
// waits for an answer stays, unless more than half of them do.
//
// # Who may do what
//
// There are no users and no rights, and nothing is encrypted on disk. Whoever reaches a node may
// read and change everything. So a node listens where only this machine reaches it, unless it is
// told --insecure, or --tls. Then it takes only who has a certificate:
//
//	$ maelraft certs ./certs n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3
//	clients  certs/client.pem and certs/ca.pem
//	n1       certs/n1, for 10.0.0.1
//	...
//	$ scp -r certs/n1 10.0.0.1:certs
//	$ ssh 10.0.0.1 maelraft serve --id n1 --tls certs --peers n1=10.0.0.1:4000,n2=...
//	$ curl --cacert certs/ca.pem --cert certs/client.pem -d '{"type":"read","key":"x"}' https://10.0.0.1:4000
//
// maelraft certs ./certs n4=10.0.0.4 adds a node, or renews the certificate of one that has any.
// They are good for five years, the authority for ten. Nodes take up new files without a restart.
// Whoever has ca.key can make members: it stays where it is. A certificate cannot be called back.
// If its key is lost to somebody, make others in a new directory.
//
// Certificates that were made otherwise will do if they come from the authority in ca.pem. That of
// a node has its name as the common name, its hosts as alternative names, and is for servers and
// clients. That of a client is for clients only.
//
// A client's certificate is good for no node, and that of a node for no other one. But members
// trust each other: each speaks for others, whose messages it hands on where a link is down. So
// whoever has the key of one can change everything.
//
// With or without certificates, web pages cannot write: requests that a browser sends for a page of
// another origin are refused. Nor can they read by pointing their own host name at a node: a
// request with a browser's headers must use an IP address, localhost or a name in --peers, except
// for /livez and /readyz. Other clients, such as curl and Prometheus, may use any name.
package transport
