package proc

import (
	"bufio"
	"fmt"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"
)

func TestProgramOutlivesTheThreadThatStartedIt(t *testing.T) {
	t.Parallel()
	var p *Process
	var err error
	thread := make(chan int)
	var start func()
	start = func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		if syscall.Gettid() == os.Getpid() {
			go start() // Go never ends the main thread
			return
		}
		p, err = Start("", "/bin/cat", nil, nil)
		thread <- syscall.Gettid()
	}
	go start()
	task := fmt.Sprint("/proc/self/task/", <-thread)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	_ = await(time.Minute, func() (pending, _ error) {
		if _, err := os.Stat(task); err == nil {
			return os.ErrExist, nil
		}
		return nil, nil
	})
	fmt.Fprintln(p.Stdin, "alive")
	if line, err := bufio.NewReader(p.Stdout).ReadString('\n'); line != "alive\n" {
		t.Errorf("got %q, %v", line, err)
	}
}
