package server

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"maelraft/internal/base/datadir"
	"maelraft/internal/base/naming"
	"maelraft/internal/base/proc"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/server/monitor"
)

// Options say which nodes to serve, and how. The tags make it a kong command.
type Options struct {
	// Local is the number of nodes on this machine.
	Local int `help:"Run a cluster of N nodes on this machine. Each, n1 and so on, has its own process." placeholder:"N"`
	// Port is the port of those nodes.
	Port int `help:"Port of the nodes with --local. Nodes that share an address use consecutive ports from this one." default:"4000"`
	// Host is the one address of all those nodes, if it is not empty.
	Host string `help:"Put all nodes of --local on this address, such as 127.0.0.1. Default: 127.0.0.11, 127.0.0.12 and so on if the system has them, as Linux does; otherwise 127.0.0.1." placeholder:"ADDRESS"`
	// ID is the name of the one node to serve, if Local is 0.
	ID string `name:"id" help:"Name of the one node to serve, in a cluster on several machines." placeholder:"NAME"`
	// Peers are the names and addresses of the nodes that start a cluster.
	Peers []string `help:"Names and addresses of the nodes that start a cluster, in any order, as in n1=10.0.0.1:4000,n2=db2:4000. A host name may resolve late, or change its address. Later starts do not need the list. With --bin, every start needs it, in the same order everywhere." placeholder:"LIST"`
	// Join has addresses of members, through which a node without data joins a running cluster.
	Join []string `help:"Join the running cluster that has a member at one of these addresses, as in 10.0.0.1:4000,10.0.0.2:4000. The node becomes a voter when it has caught up. It keeps trying while no majority answers. A node that has data does not join again. An empty node that also has --peers joins, and never starts a cluster." placeholder:"ADDRESS"`
	// Listen is the address to listen on.
	Listen string `help:"Address to listen on, such as 0.0.0.0:4000. Default: the address that the other nodes use." placeholder:"ADDRESS"`
	// Advertise is the address by which the other nodes reach this one.
	Advertise string `help:"Address by which the other nodes reach this one, such as db1:4000. Default: this node's in --peers, or else --listen." placeholder:"ADDRESS"`
	// ClusterName is the name of the cluster.
	ClusterName string `help:"Name of the cluster, the same everywhere. Nodes of other clusters are refused." default:"maelraft" placeholder:"NAME"`
	// Bin is the node program; empty selects the built-in service.
	Bin string `help:"Serve this program, which may be any Maelstrom node. Default: this program's own service." placeholder:"PATH"`
	// DataDir has a directory for each node. With {node} in it, it is the node's directory itself.
	DataDir string `help:"Directory with a subdirectory for each node's data, such as maelraft-data/n1. A path with {node}, which stands for the node's name, is that node's directory itself. With --local, each node's log is beside its directory, as in maelraft-data/n1.log." default:"maelraft-data" placeholder:"DIR"`
	// DataFlag is how a program is told its directory.
	DataFlag string `help:"Flag by which the program of --bin is given its data directory, as in --data-flag=--data-dir." placeholder:"FLAG"`
	// Restart restarts a node that has exited. If it is nil, only one with a data directory is.
	Restart *bool `help:"Restart a program of --bin, or a node of --local, that has exited. On by default, except for a program without --data-flag, which would return without its data. Such a program also needs this flag when serve itself is started again. With --no-restart, a node ends with its program." negatable:""`
	// ExitOnFailure ends Serve with an error when the node has failed.
	ExitOnFailure bool `help:"Exit with code 255 when the node has failed, as after a failed write to its disk, so that systemd or Docker restarts it. A sole voter whose log was deleted stays up. Default: stay up, and fail /livez."`
	// ClientTimeout is how long clients wait, in milliseconds.
	ClientTimeout int `help:"How long clients wait for a reply, in ms or with a unit, as in 5s. The node replies before that, except to a membership change, which may take five times as long. Maelstrom's clients wait as long as the default." default:"1000" placeholder:"MS" unit:"ms"`
	// Faults lets clients cause faults.
	Faults bool `help:"Allow any client to cut links and to delay and drop messages, with POST /faults."`
	// TLS is the directory of the certificates.
	TLS string `name:"tls" help:"Require a certificate of all nodes and clients. The directory is the one that the command certs has made, or this node's subdirectory of it." placeholder:"DIR"`
	// Insecure allows connections from other machines without TLS.
	Insecure bool `help:"Listen where other machines can reach the node, without --tls. Any client may then read and change everything."`
	// MetricsAddr is a second address, for the metrics and the probes alone.
	MetricsAddr string `help:"Also serve /metrics, /livez and /readyz on this address, such as 0.0.0.0:9100, in plain HTTP and without a client certificate. Without a host, only this machine can connect. The nodes of --local use consecutive ports." placeholder:"ADDRESS"`
	// Child marks a node of a local cluster. It exits when the parent closes its stdin.
	Child bool `hidden:""`
	// NodeArgs are for the nodes.
	NodeArgs []string `help:"Arguments for the nodes, after --." arg:"" optional:"" name:"node-args"`

	// Reload makes a node read its certificates at once, and log the result. It may be nil.
	Reload <-chan os.Signal `kong:"-"`

	listenAt *net.TCPAddr    // once it has been resolved
	resolver addressResolver // nil for that of the system
}

// Limits of the options.
const (
	maxLocal     = 99
	maxTimeoutMS = 600_000
)

// Validate checks the options. kong calls it.
func (o *Options) Validate() error {
	switch {
	case (o.Local == 0) == (o.ID == ""):
		return errors.New("serve needs either --local 3, for a cluster on this machine, " +
			"or --id n1 with --peers or --join, for one node of several machines")
	case o.ClientTimeout < 1 || o.ClientTimeout > maxTimeoutMS:
		return fmt.Errorf("--client-timeout must be between 1 and %d ms, not %d",
			maxTimeoutMS, o.ClientTimeout)
	case !naming.Valid(o.ClusterName):
		return fmt.Errorf("--cluster-name: %w; got %q", naming.Check(o.ClusterName), o.ClusterName)
	case o.TLS != "" && o.Insecure:
		return errors.New("--insecure is for nodes without --tls: leave one of them out")
	case o.DataFlag != "" && o.Bin == "":
		return errors.New("--data-flag needs --bin")
	}
	if _, err := monitor.Address(o.MetricsAddr, 0); err != nil {
		return err
	}
	if err := cmp.Or(datadir.Check(o.DataDir), o.validateJoin()); err != nil {
		return err
	}
	if o.Bin != "" {
		if err := proc.CheckBin(o.Bin); err != nil {
			return err
		}
	}
	if o.Local != 0 {
		return o.validateLocal()
	}
	if o.Host != "" {
		return errors.New("--host needs --local: with --id, the addresses come from --peers")
	}
	return o.validateNode()
}

// validateNode checks the addresses and the certificate of the node that ID names.
func (o *Options) validateNode() error {
	_, peers, err := o.knownNodes()
	if errors.As(err, new(unusableError)) {
		return nil // the directory is at fault, not the options; Serve refuses it
	}
	if err != nil {
		return err
	}
	if _, err = o.listenAddress(peers); err != nil && !errors.As(err, new(unresolvedError)) {
		return err
	}
	return sockets.NodeCredentials(o.TLS, o.ID).Check(o.ID, peers[o.ID])
}

func (o Options) validateLocal() error {
	switch {
	case o.Local < 0 || o.Local > maxLocal:
		return fmt.Errorf("--local must be between 1 and %d, not %d", maxLocal, o.Local)
	case o.Port < 1 || o.Port+o.Local > 1<<16:
		return fmt.Errorf("--port %d is out of range", o.Port)
	case len(o.Peers) > 0 || o.Listen != "" || o.Advertise != "":
		return errors.New("--local makes its own list of nodes: " +
			"leave out --peers, --listen and --advertise")
	case o.Host != "" && net.ParseIP(o.Host) == nil && !naming.Valid(o.Host):
		return fmt.Errorf("--host must be an address without a port, such as 127.0.0.1, not %q", o.Host)
	}
	o.Peers = o.localPeers()
	for _, peer := range o.Peers {
		node := o
		node.ID, _, _ = strings.Cut(peer, "=")
		if err := node.validateNode(); err != nil {
			return err
		}
	}
	return nil
}

// NodeDir returns the data directory of the node that is served.
func (o Options) NodeDir() string {
	if !datadir.IsTemplate(o.DataDir) {
		return filepath.Join(o.DataDir, o.ID)
	}
	dir, _ := datadir.Expand(o.DataDir, o.ID) // Validate admits only ids that are file names
	return filepath.Clean(dir)
}

// parentDir contains the node's directory, its log, and the data of its services.
func (o Options) parentDir() string { return filepath.Dir(o.NodeDir()) }

// OwnDir returns the data directory of the [Own] node: the node that is served, or with Bin the one
// that provides Maelstrom's services.
func (o Options) OwnDir() string {
	if o.Bin == "" {
		return o.NodeDir()
	}
	return filepath.Join(o.parentDir(), "services", o.ID)
}

func (o Options) timeout() time.Duration {
	return time.Duration(o.ClientTimeout) * time.Millisecond
}
