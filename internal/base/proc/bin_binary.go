package proc

import (
	"debug/elf"
	"io"
	"os"
	"runtime"
	"strings"

	"maelraft/internal/base/printable"
)

// inspectBinary inspects a file that has failed to start. isFormat says that the system has
// rejected its format. Emulators run foreign formats, so the file alone proves nothing.
func inspectBinary(bin, head string, isFormat bool) string {
	if !isFormat {
		return inspectLoader(bin)
	}
	why := "is " + ErrFormat.Error() + " (" + runtime.GOOS + "/" + runtime.GOARCH + ")"
	if format := describeFormat(bin, head); format != "" {
		why += ": it is " + format
	}
	return why
}

func describeFormat(bin, head string) string {
	switch {
	case strings.HasPrefix(head, elf.ELFMAG):
		return describeELF(bin)
	case strings.HasPrefix(head, "MZ"):
		return "in the format of Windows"
	case strings.HasPrefix(head, "\xcf\xfa\xed\xfe"):
		return "in the format of macOS"
	case strings.HasPrefix(head, "PK\x03\x04"):
		return "a ZIP archive; for a JAR, name a script that runs java -jar"
	case strings.HasPrefix(head, "!<arch>"):
		return "a library; in Go, the package must be main"
	}
	if info, err := os.Stat(bin); err == nil && info.Size() == 0 {
		return "empty"
	}
	return ""
}

func describeELF(bin string) string {
	f, err := elf.Open(bin)
	if err != nil {
		return "a damaged or incomplete ELF file"
	}
	defer f.Close()
	if f.Type == elf.ET_REL {
		return "an object file, which must be linked"
	}
	return "an ELF file for " + strings.ToLower(strings.TrimPrefix(f.Machine.String(), "EM_"))
}

// inspectLoader inspects the dynamic loader that an ELF file names.
func inspectLoader(bin string) string {
	if !strings.HasPrefix(readHead(bin), elf.ELFMAG) {
		return ""
	}
	f, err := elf.Open(bin)
	if err != nil {
		return ""
	}
	defer f.Close()
	for _, segment := range f.Progs {
		if segment.Type != elf.PT_INTERP {
			continue
		}
		name, _ := io.ReadAll(io.LimitReader(segment.Open(), headSize))
		loader, _, _ := strings.Cut(string(name), "\x00")
		if why := inspectPath(loader); why != "" {
			return printable.Sprintf("needs the loader %s, which %s. "+
				"Build the program on this system, or link it statically", loader, why)
		}
	}
	return ""
}
