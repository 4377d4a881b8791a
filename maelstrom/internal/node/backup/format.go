// Package backup has the format of backups (format.go), stores one in a file (file.go), and makes a
// data directory from one (restore.go). FORMAT.md describes the format.
package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"strings"
	"time"

	"maelraft/internal/base/size"
)

const (
	// magic and version make up the first line.
	magic, version = "maelraft backup ", "1"
	// maxLine is the length of the longest line of a header, in bytes.
	maxLine = 4 << 10
	// maxChunk is the length of the longest chunk of the state, in bytes.
	maxChunk = 64 << 10
	// maxIndex is beyond any real log, and leaves a restored one room to grow.
	maxIndex = 1 << 48
)

// The errors of a backup that cannot be read.
var (
	ErrEmpty     = errors.New("the backup is empty")
	ErrNotBackup = errors.New("this is not a backup; if it is compressed, decompress it first")
	ErrTruncated = errors.New("the backup is truncated")
	ErrDamaged   = errors.New("the backup is damaged")
)

// Header describes the state in a backup.
type Header struct {
	// Service is the name of the service whose state it is.
	Service string `json:"service"`
	// Index is that of the last log entry that the state includes. Client sessions refer to
	// indices, so the log of a restored cluster continues from there.
	Index uint64 `json:"index"`
	// Time is when the backup was taken. It is only for the operator.
	Time time.Time `json:"time,omitzero"`
	// Stale says that the node had left its cluster, so the state may lack acknowledged writes.
	Stale bool `json:"stale,omitzero"`
	// Outvoted says that the majority of the cluster had another state.
	Outvoted bool `json:"outvoted,omitzero"`
}

// Summary describes a backup that has been read to its end, and is intact.
type Summary struct {
	Header
	StateBytes int64
	Checksum   [sha256.Size]byte
}

// String describes the backup on one line, with the first digits of its checksum.
func (s Summary) String() string {
	text := fmt.Sprintf("%s at index %d, %s, checksum %x",
		s.Service, s.Index, size.Format(s.StateBytes), s.Checksum[:8])
	if s.Stale {
		text += ", possibly stale"
	}
	if s.Outvoted {
		text += ", not the state of the majority"
	}
	return text
}

// Write writes a backup with the state that a function writes. If that fails, the output has no
// trailer, so no reader accepts it. The header waits for the state's first chunk, so that a server
// can still report an early failure in place of the backup.
func Write(w io.Writer, h Header, state func(io.Writer) error) error {
	header, err := json.Marshal(h)
	if err != nil {
		return err
	}
	out, sum := bufio.NewWriterSize(w, maxLine), sha256.New()
	summed := io.MultiWriter(out, sum)
	if _, err := fmt.Fprintf(summed, "%s%s\n%s\n", magic, version, header); err != nil {
		return err
	}
	chunks := &chunkWriter{to: summed}
	buffered := bufio.NewWriterSize(chunks, maxChunk)
	if err := state(buffered); err != nil {
		return err
	}
	if err := buffered.Flush(); err != nil {
		return err
	}
	end := binary.BigEndian.AppendUint32(nil, 0)
	if _, err := summed.Write(binary.BigEndian.AppendUint64(end, chunks.total)); err != nil {
		return err
	}
	if _, err := out.Write(sum.Sum(nil)); err != nil {
		return err
	}
	return out.Flush()
}

// chunkWriter writes chunks, each after its length.
type chunkWriter struct {
	to     io.Writer
	total  uint64
	buffer []byte
}

func (c *chunkWriter) Write(p []byte) (n int, err error) {
	for chunk := range slices.Chunk(p, maxChunk) {
		c.buffer = append(binary.BigEndian.AppendUint32(c.buffer[:0], uint32(len(chunk))), chunk...)
		if _, err := c.to.Write(c.buffer); err != nil {
			return n, err
		}
		n += len(chunk)
		c.total += uint64(len(chunk))
	}
	return n, nil
}

// Reader reads a backup. Its Header is not verified until CopyState has succeeded.
type Reader struct {
	Header
	from *bufio.Reader
	sum  hash.Hash
}

// NewReader reads the header of a backup.
func NewReader(from io.Reader) (*Reader, error) {
	r := &Reader{from: bufio.NewReaderSize(from, maxLine), sum: sha256.New()}
	switch start, err := r.from.Peek(len(magic)); {
	case len(start) == 0 && errors.Is(err, io.EOF):
		return nil, ErrEmpty
	case !strings.HasPrefix(magic, string(start)):
		return nil, ErrNotBackup
	case err != nil:
		return nil, unexpectedEnd(err)
	}
	line, err := r.readLine()
	if err != nil {
		return nil, err
	}
	if found := string(line[len(magic):]); found != version {
		return nil, fmt.Errorf("the backup has format %.16q, and this release reads only format %s: "+
			"it is from a later release, or damaged", found, version)
	}
	if line, err = r.readLine(); err != nil {
		return nil, err
	}
	if json.Unmarshal(line, &r.Header) != nil || r.Index == 0 || r.Index >= maxIndex {
		return nil, fmt.Errorf("%w: its header is not valid", ErrDamaged)
	}
	return r, nil
}

// CopyState writes the state to w, and verifies the backup. After an error, w may have received
// damaged bytes.
func (r *Reader) CopyState(w io.Writer) (Summary, error) {
	s := Summary{Header: r.Header}
	buffer := make([]byte, maxChunk)
	for {
		if err := r.read(buffer[:4]); err != nil {
			return s, err
		}
		length := binary.BigEndian.Uint32(buffer)
		if length == 0 {
			err := r.readTrailer(&s)
			return s, err
		}
		if length > maxChunk {
			return s, fmt.Errorf("%w: a chunk claims to have %d bytes", ErrDamaged, length)
		}
		if err := r.read(buffer[:length]); err != nil {
			return s, err
		}
		if _, err := w.Write(buffer[:length]); err != nil {
			return s, err
		}
		s.StateBytes += int64(length)
	}
}

// readTrailer sets the checksum of a summary, and compares the summary with the trailer.
func (r *Reader) readTrailer(s *Summary) error {
	var length [8]byte
	if err := r.read(length[:]); err != nil {
		return err
	}
	computed := r.sum.Sum(nil)
	if err := r.read(s.Checksum[:]); err != nil {
		return err
	}
	if !bytes.Equal(computed, s.Checksum[:]) {
		return fmt.Errorf("%w: its checksum does not match", ErrDamaged)
	}
	if binary.BigEndian.Uint64(length[:]) != uint64(s.StateBytes) {
		return fmt.Errorf("%w: its length does not match", ErrDamaged)
	}
	_, err := r.from.ReadByte()
	switch {
	case err == nil:
		return fmt.Errorf("%w: other data follows its end", ErrDamaged)
	case errors.Is(err, io.EOF):
		return nil
	}
	return unexpectedEnd(err)
}

func (r *Reader) read(p []byte) error {
	_, err := io.ReadFull(r.from, p)
	r.sum.Write(p)
	return unexpectedEnd(err)
}

// readLine returns a line without its newline, which is valid until the next read.
func (r *Reader) readLine() ([]byte, error) {
	line, err := r.from.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		return nil, fmt.Errorf("%w: its header is too long", ErrDamaged)
	}
	r.sum.Write(line)
	return bytes.TrimSuffix(line, []byte("\n")), unexpectedEnd(err)
}

// unexpectedEnd turns the end of the input into ErrTruncated.
func unexpectedEnd(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrTruncated
	}
	return err
}

// Verify reads a backup to its end.
func Verify(from io.Reader) (Summary, error) {
	r, err := NewReader(from)
	if err != nil {
		return Summary{}, err
	}
	return r.CopyState(io.Discard)
}
