package main

import (
	"errors"

	"github.com/cockroachdb/pebble/v2"
)

type pebbleStore struct{ *pebble.DB }

func openPebble(dir string) (store, error) {
	db, err := pebble.Open(dir, nil)
	return pebbleStore{db}, err
}

func (s pebbleStore) get(key string) (string, error) {
	value, closer, err := s.Get([]byte(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer closer.Close()
	return string(value), nil
}

func (s pebbleStore) put(key, value string) error {
	return s.Set([]byte(key), []byte(value), pebble.Sync)
}
