package proc

import (
	"os"
	"syscall"
)

// killWithParent makes the kernel kill the program, but not its children, if this process dies. It
// also does so if only the calling thread ends, as one does that has watched the syncs of a node.
func killWithParent(attr *syscall.SysProcAttr) { attr.Pdeathsig = syscall.SIGKILL }

// ownProgram returns a path by which a child can run this program, and the child's ExtraFiles. The
// open file works even after go run or a rebuild has deleted the program.
func ownProgram() (path string, files []*os.File) {
	program, err := os.Open("/proc/self/exe")
	if err != nil {
		return "", nil
	}
	return "/proc/self/fd/3", []*os.File{program}
}
