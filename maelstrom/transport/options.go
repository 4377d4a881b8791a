package transport

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"maelraft/maelstrom/internal/datadir"
	"maelraft/maelstrom/workbench/process"
)

// Options say which nodes to serve, and how. The tags make it a kong command.
type Options struct {
	// Local is the number of nodes on this machine.
	Local int `help:"Run a cluster of N nodes, n1 and so on, on this machine, each a process with an address of its own." placeholder:"N"`
	// Port is the one that they listen on.
	Port int `help:"Port of the nodes with --local; where the system has only one loopback address, that of the first one." default:"4000"`
	// ID is the name of the one node to serve, if it is not Local.
	ID string `name:"id" help:"Serve one node of a cluster on several machines: its name." placeholder:"NAME"`
	// Peers are the names and addresses of all nodes.
	Peers []string `help:"Names and addresses of all nodes, the same list everywhere, as in n1=10.0.0.1:4000,n2=10.0.0.2:4000." placeholder:"LIST"`
	// Listen is the address to listen on.
	Listen string `help:"Address to listen on, if it is not the one that --peers gives to this node." placeholder:"ADDRESS"`
	// ClusterName is the name of the cluster.
	ClusterName string `help:"Name of the cluster, the same everywhere. Nodes of others are refused." default:"maelraft" placeholder:"NAME"`
	// Bin is the node program; empty stands for our own node.
	Bin string `help:"Serve this program, any node of Maelstrom. Default: our own node." placeholder:"PATH"`
	// DataDir has a directory for each node. With {node} in it, it is the node's directory itself.
	DataDir string `help:"Directory with the nodes' data, each in one of its own, such as maelraft-data/n1. A path with {node}, which stands for the node's name, is that node's directory itself. With --local, what a node prints on stderr is beside its directory, in maelraft-data/n1.log and so on." default:"maelraft-data" placeholder:"DIR"`
	// DataFlag is how a program is told its directory.
	DataFlag string `help:"Flag by which the program of --bin is given its data directory, as in --data-flag=--data-dir." placeholder:"FLAG"`
	// Restart starts nodes that have ended again.
	Restart bool `help:"Start nodes again that have ended. Say --no-restart for a program that keeps in memory what it has promised to others, as Maelstrom's demos of Raft do." default:"true" negatable:""`
	// ClientTimeout is how long clients wait, in milliseconds.
	ClientTimeout int `help:"How long clients wait for an answer, in ms. Our own node gives one before that is over, but for changes of the members, which may take five times as long. 1000 is what Maelstrom's clients wait." default:"1000" placeholder:"MS"`
	// Faults lets clients cause faults.
	Faults bool `help:"Let whoever can reach a node cut, delay and lose messages, by POST /faults."`
	// TLS is the directory of the certificates.
	TLS string `name:"tls" help:"Let only nodes and clients in that show a certificate: directory that 'maelraft certs' has made, or what it has made for this node." placeholder:"DIR"`
	// Insecure lets other machines in.
	Insecure bool `help:"Listen where other machines can reach the node, without --tls. Whoever can do that may read and change everything."`
	// Child says that another process has started this one, which holds its stdin.
	Child bool `hidden:""`
	// NodeArgs are for the nodes.
	NodeArgs []string `help:"Arguments for the nodes, after --." arg:"" optional:"" name:"node-args"`

	listenAt *net.TCPAddr // once it is known
}

// Limits of the options.
const (
	maxLocal     = 99
	maxTimeoutMS = 600_000
	maxName      = 128 // bytes
)

// Validate says what is wrong with the options, or nil. kong calls it.
func (o *Options) Validate() error {
	switch {
	case (o.Local == 0) == (o.ID == ""):
		return errors.New("serve needs either --local 3, for a cluster on this machine, " +
			"or --id n1 with --peers, for one node of several machines")
	case o.ClientTimeout < 1 || o.ClientTimeout > maxTimeoutMS:
		return fmt.Errorf("--client-timeout must be between 1 and %d ms, not %d",
			maxTimeoutMS, o.ClientTimeout)
	case !isName(o.ClusterName):
		return fmt.Errorf("--cluster-name: a name has letters, digits, and . _ - between them, "+
			"unlike %q", o.ClusterName)
	case o.TLS != "" && o.Insecure:
		return errors.New("--insecure is for nodes without --tls: leave one of them out")
	case o.DataFlag != "" && o.Bin == "":
		return errors.New("--data-flag is for programs of --bin: our own node knows where its data is")
	}
	if err := datadir.Check(o.DataDir); err != nil {
		return err
	}
	if o.Bin != "" {
		if err := process.CheckBin(o.Bin); err != nil {
			return err
		}
	}
	if o.Local != 0 {
		return o.validateLocal()
	}
	_, peers, err := o.parsePeers()
	if err != nil {
		return err
	}
	if _, err = o.listenAddress(peers); err != nil {
		return err
	}
	return nodeCredentials(o.TLS, o.ID).check(o.ID, peers[o.ID])
}

func (o Options) validateLocal() error {
	switch {
	case o.Local < 0 || o.Local > maxLocal:
		return fmt.Errorf("--local must be between 1 and %d, not %d", maxLocal, o.Local)
	case o.Port < 1 || o.Port+o.Local > 1<<16:
		return fmt.Errorf("--port %d is no port", o.Port)
	case len(o.Peers) > 0 || o.Listen != "":
		return errors.New("--local makes its own list of nodes: leave out --peers and --listen")
	}
	for _, peer := range o.localPeers() {
		name, address, _ := strings.Cut(peer, "=")
		if err := nodeCredentials(o.TLS, name).check(name, address); err != nil {
			return err
		}
	}
	return nil
}

// parsePeers returns the names of all nodes, in their order, and their addresses.
func (o Options) parsePeers() (names []string, peers map[string]string, err error) {
	peers = map[string]string{}
	for _, peer := range o.Peers {
		name, address, _ := strings.Cut(strings.TrimSpace(peer), "=")
		_, _, err := net.SplitHostPort(address)
		switch {
		case !isName(name) || err != nil:
			return nil, nil, fmt.Errorf("--peers: %q is not like n1=10.0.0.1:4000", peer)
		case peers[name] != "":
			return nil, nil, fmt.Errorf("--peers names %s twice", name)
		case slices.Contains(slices.Collect(maps.Values(peers)), address):
			return nil, nil, fmt.Errorf("--peers gives %s to two nodes", address)
		case name[0] == 'c':
			return nil, nil, fmt.Errorf("--peers: %s would be taken for a client, "+
				"because of its first letter", name)
		}
		names, peers[name] = append(names, name), address
	}
	if peers[o.ID] == "" {
		return nil, nil, fmt.Errorf("--peers must name all nodes, this one too, and %s is not there",
			o.ID)
	}
	return names, peers, nil
}

// isName says whether a name of a node, a cluster or a client can stand anywhere: in a header, an
// address, or a path.
func isName(name string) bool {
	const others = "0123456789-_."
	return name != "" && len(name) <= maxName && name[0] != '.' && name[0] != '-' &&
		strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz"+others) == ""
}

// NodeDir is the directory of the node that is served.
func (o Options) NodeDir() string {
	if !datadir.IsTemplate(o.DataDir) {
		return filepath.Join(o.DataDir, o.ID)
	}
	dir, _ := datadir.Expand(o.DataDir, o.ID) // Validate admits only ids that are file names
	return filepath.Clean(dir)
}

// parentDir contains the node's directory, its log, and the data of its services.
func (o Options) parentDir() string { return filepath.Dir(o.NodeDir()) }

// OwnDir is the directory of our own node: the one that is served, or else the one beside a program
// that answers what that asks Maelstrom's services.
func (o Options) OwnDir() string {
	if o.Bin == "" {
		return o.NodeDir()
	}
	return filepath.Join(o.parentDir(), "services", o.ID)
}

func (o Options) timeout() time.Duration {
	return time.Duration(o.ClientTimeout) * time.Millisecond
}
