package cluster

import (
	"os/exec"
	"runtime"
	"sync"
)

// The kernel can kill a child when the thread that started it ends (PR_SET_PDEATHSIG).
// So one goroutine keeps one thread until the test process ends, and starts every
// process on it. Members and agents then always end with the test, even if the test
// crashes.
var (
	starterOnce sync.Once
	starts      chan startRequest
)

type startRequest struct {
	cmd    *exec.Cmd
	answer chan error
}

func startBound(cmd *exec.Cmd) error {
	starterOnce.Do(func() {
		starts = make(chan startRequest)
		go func() {
			runtime.LockOSThread()
			for request := range starts {
				request.answer <- request.cmd.Start()
			}
		}()
	})
	request := startRequest{cmd, make(chan error)}
	starts <- request
	return <-request.answer
}
