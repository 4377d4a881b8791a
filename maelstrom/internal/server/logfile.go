package server

import (
	"bytes"
	"os"
)

// logFile is a log of bounded size. When it is full, it replaces the file with the suffix .old.
type logFile struct {
	path string
	file *os.File
	size int
	tail []byte // the last bytes that this process has written, which say why a node has exited
}

// The sizes of a full log and of its tail, in bytes.
const maxLog, maxTail = 16 << 20, 1000

func (l *logFile) Write(p []byte) (int, error) {
	l.tail = append(l.tail, p[max(0, len(p)-maxTail):]...)
	l.tail = l.tail[max(0, len(l.tail)-maxTail):]
	if l.file == nil {
		l.open()
	}
	if l.size+len(p) > maxLog {
		_ = l.file.Close()
		_ = os.Rename(l.path, l.path+".old")
		l.open()
	}
	l.size += len(p)
	_, _ = l.file.Write(p)
	return len(p), nil
}

// lastLine returns the last line of the tail.
func (l *logFile) lastLine() string {
	tail := bytes.TrimSpace(l.tail)
	return string(tail[bytes.LastIndexByte(tail, '\n')+1:])
}

// open appends to the file. If that fails the log is lost, and the node runs without it.
func (l *logFile) open() {
	l.file, _ = os.OpenFile(l.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	l.size = 0
	if info, err := l.file.Stat(); err == nil {
		l.size = int(info.Size())
	}
}
