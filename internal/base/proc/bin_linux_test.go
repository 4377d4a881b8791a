//go:build amd64 || arm64

package proc

import (
	"debug/elf"
	"encoding/binary"
	"runtime"
	"testing"
)

// Linux ends the name of an interpreter at a zero byte, which the inspection does not know.
func TestSystemOverrulesInspection(t *testing.T) {
	t.Parallel()
	if err := CheckBin(writeProgram(t, "node", "#!/bin/sh\x00\n", 0o700)); err != nil {
		t.Error(err)
	}
}

// elfWithoutLoader returns an executable whose only segment names a loader that does not exist.
func elfWithoutLoader(machine elf.Machine) string {
	const loader, headerSize, segmentSize = "/nowhere/ld.so\x00", 64, 56
	header := elf.Header64{
		Type: uint16(elf.ET_EXEC), Machine: uint16(machine), Version: 1,
		Phoff: headerSize, Ehsize: headerSize, Phentsize: segmentSize, Phnum: 1,
	}
	copy(header.Ident[:], elf.ELFMAG+"\x02\x01\x01")
	file, _ := binary.Append(nil, binary.LittleEndian, header)
	file, _ = binary.Append(file, binary.LittleEndian, elf.Prog64{
		Type: uint32(elf.PT_INTERP), Off: headerSize + segmentSize, Filesz: uint64(len(loader)),
	})
	return string(file) + loader
}

func TestFailedBinaryIsDescribed(t *testing.T) {
	t.Parallel()
	own := map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}[runtime.GOARCH]
	for _, c := range []struct{ file, want string }{
		{elfWithoutLoader(own), "the loader /nowhere/ld.so, which is missing"},
		{elfWithoutLoader(elf.EM_VAX), "an ELF file for vax"},
		{"\x7fELF\x02\x01\x01\x00", "incomplete"},
		{"\xcf\xfa\xed\xfe\x00", "macOS"},
		{"", "it is empty"},
	} {
		wantText(t, outcomeOf("", writeProgram(t, "node", c.file, 0o700)), c.want)
	}
}
