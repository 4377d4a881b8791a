package systemtest

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

// The mode of a descriptor belongs to all its copies. A launcher may hand over non-blocking ones,
// and later make its own copies blocking. The node has one thread, which must not sleep in a read.
func TestStdinTurnsBlocking(t *testing.T) {
	t.Parallel()
	for name, connect := range map[string]func() (ends [2]int, err error){
		"socket": func() ([2]int, error) {
			return syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
		},
		"pipe": func() (ends [2]int, err error) {
			err = syscall.Pipe2(ends[:], syscall.O_CLOEXEC)
			return ends, err
		},
	} {
		t.Run(name, func(t *testing.T) {
			ends, err := connect()
			if err != nil {
				t.Fatal(err)
			}
			theirs := os.NewFile(uintptr(ends[0]), "stdin")
			ours := os.NewFile(uintptr(ends[1]), "in")
			defer theirs.Close()
			defer ours.Close()
			setNonblock(t, ends[0], true)
			node := program()
			node.Stdin = theirs
			stdout, _ := node.StdoutPipe()
			if err := node.Start(); err != nil {
				t.Fatal(err)
			}
			defer time.AfterFunc(20*time.Second, func() { _ = node.Process.Kill() }).Stop()
			replies := bufio.NewReader(stdout)
			ask := func(line string) {
				_, _ = ours.WriteString(line)
				if reply, err := replies.ReadString('\n'); !strings.Contains(reply, `_ok"`) {
					t.Errorf("%s: got %q, %v", strings.TrimSpace(line), reply, err)
				}
			}
			ask(initLine)
			setNonblock(t, ends[0], false)
			for id := 2; id < 5; id++ {
				const status = `{"src":"c1","dest":"n1","body":{"type":"status","msg_id":%d}}`
				ask(fmt.Sprintf(status+"\n", id))
			}
			_ = node.Process.Signal(syscall.SIGTERM)
			if err := node.Wait(); err != nil {
				t.Errorf("after SIGTERM: %v", err)
			}
		})
	}
}

func setNonblock(t *testing.T, fd int, nonblocking bool) {
	if err := syscall.SetNonblock(fd, nonblocking); err != nil {
		t.Fatal(err)
	}
}
