package logtail

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"

	"golang.org/x/sys/unix"

	"roster/agent/host/hosttool"
)

// pipeSize lets journalctl write the lines of a busy host between two reads.
const pipeSize = 1 << 20

var errJournalEnded = errors.New("journalctl has ended")

// journal reads the output of one journalctl. That ends with the agent, since its pipe closes.
type journal struct {
	cmd   *exec.Cmd
	pipe  int
	lines splitter
}

func openJournal(matches []string) (*journal, error) {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return nil, err
	}
	output := os.NewFile(uintptr(ends[1]), "journal")
	defer func() { _ = output.Close() }()                               // the child has its own copy
	_, _ = unix.FcntlInt(uintptr(ends[0]), unix.F_SETPIPE_SZ, pipeSize) // a small pipe only delays lines

	args := append([]string{"--follow", "--lines=0", "--quiet", "--no-pager", "--full", "--output=short"}, matches...)
	j := &journal{cmd: exec.Command(hosttool.Path("journalctl"), args...), pipe: ends[0]}
	j.cmd.Stdout, j.cmd.Env = output, []string{"LC_ALL=C.UTF-8"}
	err := unix.SetNonblock(j.pipe, true)
	if err == nil {
		err = j.cmd.Start()
	}
	if err != nil {
		_ = unix.Close(j.pipe)
		return nil, err
	}
	return j, nil
}

func (j *journal) read(each func(line string)) error {
	return j.lines.readFrom(j, func(line string) {
		if !strings.HasPrefix(line, " ") { // that continues a message, and may be a client's text
			each(line)
		}
	})
}

// Read returns io.EOF if the pipe is empty now.
func (j *journal) Read(into []byte) (int, error) {
	n, err := unix.Read(j.pipe, into)
	switch {
	case errors.Is(err, unix.EAGAIN), errors.Is(err, unix.EINTR):
		return 0, io.EOF
	case err != nil:
		return 0, err
	case n == 0:
		return 0, errJournalEnded
	}
	return n, nil
}

func (j *journal) close() {
	_ = j.cmd.Process.Kill() // it may have ended
	_ = j.cmd.Wait()
	_ = unix.Close(j.pipe)
}
