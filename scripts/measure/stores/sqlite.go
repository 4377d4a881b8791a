package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// sqliteStore talks to the program sqlite3, which exits at its first error.
type sqliteStore struct {
	in  io.Writer
	out *bufio.Reader
}

func openSQLite(journalMode, dir string) (store, error) {
	cmd := exec.Command("sqlite3", "-bail", filepath.Join(dir, "db"))
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	s := sqliteStore{in, bufio.NewReader(out)}
	if _, err := s.query("PRAGMA journal_mode = %s;", journalMode); err != nil {
		return nil, err
	}
	_, err = s.query("CREATE TABLE IF NOT EXISTS kv (k INT PRIMARY KEY, v INT); SELECT 1;")
	return s, err
}

// query runs statements that print exactly one line.
func (s sqliteStore) query(format string, args ...any) (string, error) {
	if _, err := fmt.Fprintf(s.in, format+"\n", args...); err != nil {
		return "", err
	}
	line, err := s.out.ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("sqlite3 has exited: %v", err)
	}
	return strings.TrimSpace(line), nil
}

func (s sqliteStore) get(key string) (string, error) {
	return s.query("SELECT (SELECT v FROM kv WHERE k = %s);", key)
}

func (s sqliteStore) put(key, value string) error {
	_, err := s.query("REPLACE INTO kv VALUES (%s, %s); SELECT 1;", key, value)
	return err
}
