package postfix

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/health/check"
	"roster/agent/health/envelope"
	"roster/agent/health/filetrial"
	"roster/agent/health/outcome"
	"roster/agent/mailserver/postfix/postconf"
	"roster/internal/health/checkpart"
)

const queueInterval = 5 * time.Second

// CheckParts implements mailserver.Checker. The agent adds the part envelope.
func (s *Server) CheckParts() []checkpart.Part {
	queue, outcomes := &queueCheck{server: s}, outcome.New(newSessionLog(s), s.daemon.Spec.Dir)
	all := []checkpart.Part{{
		Name: checkpart.Queue, Does: "the queue takes a file", Try: queue.try,
		Interval: queueInterval, StallAfter: check.QuickStall, NeedsNoDaemon: true,
	}}
	for _, service := range s.daemon.Spec.Services {
		if envelope.Applies(service) {
			all = append(all, s.tablesPart(service), outcomes.Part(service.GetName()))
		}
		if service.GetName() == "submission" {
			all = append(all, checkpart.WithoutLogin(service.GetName()))
		}
	}
	return all
}

// queueCheck writes a file where Postfix writes a new message.
type queueCheck struct {
	server *Server
	trials filetrial.Runner
}

func (q *queueCheck) try(ctx context.Context, attempt checkpart.Attempt) error {
	main, err := q.server.conf().Main(ctx)
	if err != nil {
		return fmt.Errorf("read the settings of Postfix: %w", err)
	}
	if err := q.trials.Do(ctx, filetrial.Self(), func() error { return judgeFolder(main) }); err != nil {
		return err
	}
	if attempt.Observes {
		return checkpart.NotTried("the agent only observes, so it writes no file")
	}
	owner, err := filetrial.Account(main["mail_owner"], "")
	if err != nil {
		return checkpart.NotTried("mail_owner: %v", err)
	}
	incoming := filepath.Join(main["queue_directory"], "incoming")
	err = q.trials.Do(ctx, owner, func() error { return filetrial.WriteUnnamed(incoming) })
	if errors.Is(err, errors.ErrUnsupported) {
		// Postfix ignores names that begin with a dot.
		err = q.trials.Do(ctx, owner, func() error { return filetrial.Write(filepath.Join(incoming, ".roster-check")) })
	}
	switch {
	case errors.Is(err, filetrial.ErrNoRights):
		return checkpart.NotTried("%v", err)
	case err != nil:
		return fmt.Errorf("%w: its queue takes no file: %w", check.ErrUnhealthy, err)
	}
	return nil
}

// judgeFolder returns an error if Postfix would refuse mail although a small file still fits into its
// queue. It wants room for one and a half of the largest message.
func judgeFolder(main postconf.Values) error {
	folder := main["queue_directory"]
	var disk unix.Statfs_t
	if err := unix.Statfs(folder, &disk); errors.Is(err, os.ErrPermission) {
		return checkpart.NotTried("the agent may not open %s", folder)
	} else if err != nil {
		return fmt.Errorf("%w: its queue %s: %w", check.ErrUnhealthy, folder, err)
	}
	needed := max(main.Int("queue_minfree"), main.Int("message_size_limit")*3/2)
	if free := disk.Bavail * uint64(disk.Bsize); disk.Blocks > 0 && free <= uint64(needed) {
		return fmt.Errorf("%w: the disk of its queue is full", check.ErrUnhealthy)
	}
	if _, err := os.Stat(filepath.Join(folder, "pid")); errors.Is(err, os.ErrNotExist) {
		return checkpart.NotTried("Postfix has not made the folders of its queue yet")
	}
	return nil
}
