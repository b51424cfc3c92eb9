package raftnode

import "sync"

// calls counts the goroutines that wait for raft's answers. Unlike with a
// sync.WaitGroup, new goroutines may start while Wait is running.
type calls struct {
	mu      sync.Mutex
	running int
	idle    *sync.Cond
}

func newCalls() *calls {
	c := &calls{}
	c.idle = sync.NewCond(&c.mu)
	return c
}

// Go runs f in a goroutine.
func (c *calls) Go(f func()) {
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
func (c *calls) Wait() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.running > 0 {
		c.idle.Wait()
	}
}
