package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"os/exec"
	"time"
)

// etcdStore is the URL of a cluster of one member.
type etcdStore string

// openEtcd starts etcd with its defaults, and waits until it serves.
func openEtcd(program, dir string) (store, error) {
	pid := os.Getpid() // gives concurrent tests their own addresses
	host := fmt.Sprintf("http://127.%d.%d.%d", 1+pid>>16, byte(pid>>8), byte(pid))
	client := host + ":12379"
	cmd := exec.Command(program, "--data-dir", dir, "--listen-peer-urls", host+":12380",
		"--listen-client-urls", client, "--advertise-client-urls", client)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() { log.Fatal("etcd has exited: ", cmd.Wait()) }()
	s := etcdStore(client)
	for {
		if _, err := s.get("ready"); err == nil {
			return s, nil
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// pair is a key and its value in etcd's JSON, which has both in base64.
type pair struct {
	Key   []byte `json:"key"`
	Value []byte `json:"value,omitempty"`
}

// call sends a request, and returns the pairs in its reply.
func (s etcdStore) call(method string, p pair) ([]pair, error) {
	body, err := json.Marshal(p)
	if err != nil {
		return nil, err
	}
	url := string(s) + "/v3/kv/" + method
	response, err := http.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", method, response.Status)
	}
	var reply struct{ KVs []pair }
	err = json.NewDecoder(response.Body).Decode(&reply)
	return reply.KVs, err
}

func (s etcdStore) get(key string) (string, error) {
	found, err := s.call("range", pair{Key: []byte(key)})
	if len(found) == 0 {
		return "", err
	}
	return string(found[0].Value), err
}

func (s etcdStore) put(key, value string) error {
	_, err := s.call("put", pair{[]byte(key), []byte(value)})
	return err
}
