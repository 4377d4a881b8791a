package wal

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
)

// FormatVersion is the version that is written.
const FormatVersion = formatVersion

// NameOf is the name of a generation's file.
var NameOf = nameOf

// HeaderSum is the checksum of a header.
var HeaderSum = headerSum

// Descriptor returns that of the log file in a real directory.
func Descriptor(s *Storage) uintptr { return s.file.(*file).Fd() }

// Reseal corrects the checksums of a file as far as its record lengths are valid, so that a fuzzer
// reaches the code after the checksum tests.
func Reseal(content []byte, generation uint64) []byte {
	content = append([]byte(nil), content...)
	if len(content) > 3 && content[3] == format2 { // its bodies are parsed by the same code
		return content
	}
	for at := 0; len(content)-at >= headerSize; {
		h := content[at : at+headerSize]
		length := int64(binary.LittleEndian.Uint32(h[4:]))
		if h[0] == 0 || length > int64(len(content)-at-headerSize) { // zeros, or a partial record
			break
		}
		binary.LittleEndian.PutUint64(h[16:], uint64(at))
		binary.LittleEndian.PutUint32(h[24:], crc32.Checksum(content[at+headerSize:at+headerSize+int(length)], castagnoli))
		binary.LittleEndian.PutUint32(h[28:], headerSum(h, generation))
		at += headerSize + int(length)
	}
	return content
}

// Records returns the offsets of the records in an intact file.
func Records(content []byte) (starts []int) {
	for at := 0; at < len(content) && content[at] != 0; at += headerSize + int(binary.LittleEndian.Uint32(content[at+4:])) {
		starts = append(starts, at)
	}
	return starts
}

// Downgrade returns an intact file in the format of an earlier release. scripts/compat has files
// that the releases themselves wrote.
func Downgrade(content []byte, generation uint64, version byte) (out []byte) {
	moved := map[uint64]uint64{} // old offsets of the records, by new ones
	for _, at := range Records(content) {
		moved[uint64(at)] = uint64(len(out))
		h := content[at : at+headerSize]
		if kind(content[at+headerSize]) == kindSeal {
			continue
		}
		body := downgradeBody(content[at+headerSize:][:binary.LittleEndian.Uint32(h[4:])], version)
		old := binary.LittleEndian.AppendUint32([]byte{'M', 'R', 'L', version}, uint32(len(body)))
		old = binary.LittleEndian.AppendUint64(old, moved[binary.LittleEndian.Uint64(h[8:])])
		salt := binary.LittleEndian.AppendUint64(nil, generation)
		if version == format2 {
			salt = binary.LittleEndian.AppendUint64(salt, uint64(len(out)))
		} else {
			old = binary.LittleEndian.AppendUint64(old, uint64(len(out)))
		}
		old = binary.LittleEndian.AppendUint32(old, crc32.Checksum(body, castagnoli))
		old = binary.LittleEndian.AppendUint32(old, crc32.Checksum(slices.Concat(old, salt), castagnoli))
		out = slices.Concat(out, old, body)
	}
	return out
}

func downgradeBody(body []byte, version byte) []byte {
	switch p := newParser(body); p.kind() {
	case kindStart:
		if version == format2 { // a run instead of the voters
			_, _, _ = p.uvarint(), p.text(), p.text()
			return appendText(slices.Clone(body[:len(body)-len(p.rest)]), "run")
		}
	case kindBatch: // without the fields that the version lacks
		p.state(version)
		all := newParser(body[1:])
		all.state(formatVersion)
		return slices.Concat(body[:len(body)-len(p.rest)], all.rest)
	}
	return body
}
