package main

import (
	"path/filepath"

	"go.etcd.io/bbolt"
)

type boltStore struct{ *bbolt.DB }

var bucket = []byte("values")

func openBolt(dir string) (store, error) {
	db, err := bbolt.Open(filepath.Join(dir, "db"), 0o644, nil)
	if err != nil {
		return nil, err
	}
	return boltStore{db}, db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	})
}

func (s boltStore) get(key string) (value string, err error) {
	err = s.View(func(tx *bbolt.Tx) error {
		value = string(tx.Bucket(bucket).Get([]byte(key)))
		return nil
	})
	return value, err
}

func (s boltStore) put(key, value string) error {
	return s.Update(func(tx *bbolt.Tx) error {
		return tx.Bucket(bucket).Put([]byte(key), []byte(value))
	})
}
