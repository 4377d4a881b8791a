package wal

import (
	"encoding/binary"
	"hash/crc32"
)

// FormatVersion is the version that is written.
const FormatVersion = formatVersion

// NameOf is the name of a generation's file.
var NameOf = nameOf

// Reseal makes the checksums of a file right as far as its lengths make sense, so that a fuzzer
// gets behind them.
func Reseal(content []byte, generation uint64) []byte {
	content = append([]byte(nil), content...)
	for at := 0; len(content)-at >= headerSize; {
		h := content[at : at+headerSize]
		length := int64(binary.LittleEndian.Uint32(h[4:]))
		if h[0] == 0 || length > int64(len(content)-at-headerSize) { // room, or no whole record
			break
		}
		binary.LittleEndian.PutUint64(h[16:], uint64(at))
		binary.LittleEndian.PutUint32(h[24:], crc32.Checksum(content[at+headerSize:at+headerSize+int(length)], castagnoli))
		binary.LittleEndian.PutUint32(h[28:], headerSum(h, generation))
		at += headerSize + int(length)
	}
	return content
}

// Records returns where the records of a sound file begin.
func Records(content []byte) (starts []int) {
	for at := 0; at < len(content) && content[at] != 0; at += headerSize + int(binary.LittleEndian.Uint32(content[at+4:])) {
		starts = append(starts, at)
	}
	return starts
}
