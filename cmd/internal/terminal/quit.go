package terminal

import (
	"context"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// A raw terminal sends these keys as bytes, instead of signals.
const (
	ctrlC = 0x03
	ctrlZ = 0x1a
)

// UntilQuit returns a context that ends when the user presses q or Ctrl-C. Until restore is called,
// the terminal is raw, so lines must end with "\r\n". Nothing else may read the stream afterwards.
// UntilQuit does nothing if the stream is not a terminal, or the program runs in the background.
func UntilQuit(ctx context.Context, stream any) (_ context.Context, restore func()) {
	file, ok := stream.(*os.File)
	if !ok {
		return ctx, func() {}
	}
	fd := int(file.Fd())
	if group, err := unix.IoctlGetInt(fd, unix.TIOCGPGRP); err != nil || group != unix.Getpgrp() {
		return ctx, func() {}
	}
	before, err := term.MakeRaw(fd)
	if err != nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	restored := make(chan struct{})
	go func() {
		defer close(restored)
		defer cancel()
		awaitQuit(ctx, fd, before, keysOf(ctx, file))
	}()
	return ctx, func() {
		cancel()
		<-restored
	}
}

// awaitQuit restores the terminal at its end, and while Ctrl-Z has stopped the program. It ignores
// errors, since they mean that the terminal is gone.
func awaitQuit(ctx context.Context, fd int, before *term.State, keys <-chan byte) {
	defer func() { _ = term.Restore(fd, before) }()
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, unix.SIGCONT)
	defer signal.Stop(continued)
	for {
		select {
		case <-ctx.Done():
			return
		case <-continued:
			_, _ = term.MakeRaw(fd)
		case key := <-keys:
			switch key {
			case 'q', 'Q', ctrlC:
				return
			case ctrlZ:
				_ = term.Restore(fd, before)
				_ = unix.Kill(0, unix.SIGTSTP)
			}
		}
	}
}

// keysOf reads keys until ctx ends. Its last read cannot be interrupted, and ends with the program.
func keysOf(ctx context.Context, file *os.File) <-chan byte {
	keys := make(chan byte)
	go func() {
		for key := make([]byte, 1); ctx.Err() == nil; {
			if _, err := file.Read(key); err != nil {
				return
			}
			select {
			case keys <- key[0]:
			case <-ctx.Done():
			}
		}
	}()
	return keys
}
