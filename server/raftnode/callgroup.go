package raftnode

import "sync"

// callGroup counts the goroutines that wait for raft's answers. Unlike with a
// sync.WaitGroup, new goroutines may start while Wait is running.
type callGroup struct {
	mu      sync.Mutex
	running int
	idle    *sync.Cond
}

func newCallGroup() *callGroup {
	c := &callGroup{}
	c.idle = sync.NewCond(&c.mu)
	return c
}

// Go runs f in a goroutine.
func (c *callGroup) Go(f func()) {
	c.mu.Lock()
	c.running++
	c.mu.Unlock()
	go func() {
		defer func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			if c.running--; c.running == 0 {
				c.idle.Broadcast()
			}
		}()
		f()
	}()
}

// Wait waits until no goroutine is running.
func (c *callGroup) Wait() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.running > 0 {
		c.idle.Wait()
	}
}
