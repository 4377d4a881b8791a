package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store/browse"
)

// BrowseCommand is the command line of maelraft browse and of maelstrom serve.
type BrowseCommand struct {
	Host  string `short:"b" help:"Address to listen on. With 0.0.0.0, other machines can read the store." default:"127.0.0.1"`
	Port  int    `short:"p" help:"Port to listen on; 0 picks a free one." default:"8080"`
	Store string `help:"Directory with the stored runs." default:"store" placeholder:"DIR"`
}

// Run serves the store until the process gets a signal. kong calls it.
func (c BrowseCommand) Run() error {
	ctx, stop := cli.SignalContext()
	defer stop()
	return exit.WithCode(c.serve(ctx, os.Stdout))
}

func (c BrowseCommand) serve(ctx context.Context, stdout io.Writer) error {
	store, err := filepath.Abs(c.Store)
	if err != nil {
		return err
	}
	info, err := os.Stat(store)
	missing := errors.Is(err, fs.ErrNotExist)
	switch {
	case c.Store == "":
		return &options.Error{Option: "--store", Why: "it must not be empty"}
	case err != nil && !missing:
		return &options.Error{Option: "--store", Why: err.Error()}
	case err == nil && !info.IsDir():
		return &options.Error{Option: "--store", Why: store + " is not a directory"}
	}
	listener, err := c.listen()
	if err != nil {
		return err
	}
	server := browse.NewServer(store, c.Host, listener.Addr())
	if missing { // as in Maelstrom, the server may start before the first test
		fmt.Fprintf(stdout, "There is no store at %s yet. Run a test in this directory, "+
			"or name the store with --store.\n", store)
	}
	if server.IsPublic() {
		fmt.Fprintln(stdout, "WARN every machine that can reach this address can read the store.")
	}
	_, port, _ := net.SplitHostPort(listener.Addr().String()) // a TCP address has a port
	fmt.Fprintf(stdout, "Listening on http://%s/ with the runs in %s. Ctrl-C stops it.\n",
		net.JoinHostPort(c.Host, port), store)
	return server.Serve(ctx, listener)
}

func (c BrowseCommand) listen() (net.Listener, error) {
	if c.Host == "" { // net.Listen would listen on all addresses
		return nil, &options.Error{Option: "--host", Why: "it must not be empty"}
	}
	if c.Port < 0 || c.Port > math.MaxUint16 {
		why := fmt.Sprintf("it must be between 0 and %d, got %d", math.MaxUint16, c.Port)
		return nil, &options.Error{Option: "--port", Why: why}
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(c.Host, strconv.Itoa(c.Port)))
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, fmt.Errorf("port %d of %s is in use: stop the program that listens there, "+
			"or choose another port with --port", c.Port, c.Host)
	case err != nil:
		return nil, fmt.Errorf("cannot listen on --host %s --port %d: %w", c.Host, c.Port, err)
	}
	return listener, nil
}
