package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"maelraft/maelstrom/transport"
)

// requestTimeout is how long a client waits for a reply.
const requestTimeout = 5 * time.Second

// api is a client interface of one of the systems.
type api struct {
	name   string
	system string
	open   func(address string) (client, error)
}

// clients holds one client per node. Each is safe for concurrent use.
type clients [size]client

func (d api) openAll(c *cluster) (all clients, _ error) {
	for i := range size {
		client, err := d.open(c.nodes[i].Address)
		if err != nil {
			return all, err
		}
		all[i] = client
	}
	return all, nil
}

func (c clients) close() {
	for _, c := range c {
		if c != nil {
			_ = c.Close()
		}
	}
}

// apis lists two interfaces per system: its native client, and JSON over HTTP.
var apis = []api{
	{"maelraft", maelraft.name, openMaelraft},
	{"grpc", etcd.name, openGRPC},
	{"HTTP", maelraft.name, openWeb},
	{"gateway", etcd.name, openGateway},
}

// client sends requests to one node.
type client interface {
	write(ctx context.Context, key, value string) error
	read(ctx context.Context, key string) error
	io.Closer
}

// errNotDone marks definite errors: the request was not and will not be executed.
var errNotDone = errors.New("not executed")

// post sends a JSON request over HTTP.
func post(ctx context.Context, c *http.Client, address, path, body string, reply any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := c.Do(request)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return errors.Join(errNotDone, err)
	}
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	if err == nil && reply != nil {
		err = json.Unmarshal(text, reply)
	}
	return err
}

// web is an HTTP client that keeps one connection per concurrent request.
type web struct {
	*http.Client
	address string
}

func newWeb(address string) web {
	return web{&http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 1000}}, address}
}

func (w web) Close() error {
	w.CloseIdleConnections()
	return nil
}

// maelraftClient serves both maelraft interfaces, which use the same JSON.
type maelraftClient struct {
	send func(ctx context.Context, body string) error
	io.Closer
}

func openMaelraft(address string) (client, error) {
	remotes, err := transport.FindRemotes(context.Background(), []string{address}, "")
	if remotes == nil { // an error with remotes only means that the node is not responding yet
		return nil, err
	}
	send := func(ctx context.Context, body string) error {
		reply := string(remotes[0].Ask(ctx, []byte(body)))
		if strings.Contains(reply, `"type":"error"`) {
			return classify(errors.New(reply))
		}
		return nil
	}
	return maelraftClient{send, remotes[0]}, nil
}

func openWeb(address string) (client, error) {
	web := newWeb(address)
	send := func(ctx context.Context, body string) error {
		return classify(post(ctx, web.Client, address, "/", body, nil))
	}
	return maelraftClient{send, web}, nil
}

func (c maelraftClient) write(ctx context.Context, key, value string) error {
	return c.send(ctx, `{"type":"write","key":"`+key+`","value":"`+value+`"}`)
}

func (c maelraftClient) read(ctx context.Context, key string) error {
	return c.send(ctx, `{"type":"read","key":"`+key+`"}`)
}

// definiteErrors identify rejected requests. Other errors, such as timeouts, leave the outcome
// unknown.
var definiteErrors = []string{`"code":11`, "connection refused", "etcdserver: no leader", "etcdserver: too many requests"}

func classify(err error) error {
	for _, r := range definiteErrors {
		if err != nil && strings.Contains(err.Error(), r) {
			return errors.Join(errNotDone, err)
		}
	}
	return err
}

type gatewayClient struct{ web }

func openGateway(a string) (client, error) { return gatewayClient{newWeb(a)}, nil }

func (c gatewayClient) write(ctx context.Context, key, value string) error {
	body := `{"key":"` + base64.StdEncoding.EncodeToString([]byte(key)) +
		`","value":"` + base64.StdEncoding.EncodeToString([]byte(value)) + `"}`
	return classify(post(ctx, c.Client, c.address, "/v3/kv/put", body, nil))
}

func (c gatewayClient) read(ctx context.Context, key string) error {
	body := `{"key":"` + base64.StdEncoding.EncodeToString([]byte(key)) + `"}`
	return classify(post(ctx, c.Client, c.address, "/v3/kv/range", body, nil))
}

type grpcClient struct{ *clientv3.Client }

func openGRPC(a string) (client, error) {
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{a}, Logger: zap.NewNop()})
	return grpcClient{c}, err
}

func (c grpcClient) write(ctx context.Context, key, value string) error {
	_, err := c.Put(ctx, key, value)
	return classify(err)
}

func (c grpcClient) read(ctx context.Context, key string) error {
	_, err := c.Get(ctx, key)
	return classify(err)
}
