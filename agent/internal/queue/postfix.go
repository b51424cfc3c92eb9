package queue

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/renameio/v2"

	"roster/agent/daemon/command"
	"roster/agent/internal/jsonfile"
	v1 "roster/proto/roster/v1"
)

// postfix moves the queue of a Postfix. It routes all mail to the target, through a transport that
// never bounces a message. The settings are blocks at the end of main.cf and master.cf.
type postfix struct {
	runner command.Runner
	folder string
	// routed is true if Postfix has the settings from this process.
	routed bool
}

// journal is on disk from before the first change until after the last.
type journal struct {
	// Released has the arrival time of each message whose hold was ended, by id. Postfix uses an
	// id again for another message.
	Released map[string]int64 `json:"released"`
}

func (p *postfix) journalPath() string { return filepath.Join(p.runner.Spec.Dir, "queue-move.json") }

func (p *postfix) readJournal() (journal, error) {
	j := journal{Released: make(map[string]int64)}
	err := jsonfile.Read(p.journalPath(), &j)
	return j, err
}

// note adds held messages to the journal, and returns their ids.
func (p *postfix) note(l listing) (ids []string, err error) {
	j, err := p.readJournal()
	if err != nil {
		return nil, err
	}
	for _, e := range l.entries {
		if e.held {
			j.Released[e.id], ids = e.arrival, append(ids, e.id)
		}
	}
	return ids, jsonfile.Write(p.journalPath(), j)
}

// tool runs one of Postfix's programs, and returns what it prints without its warnings.
func (p *postfix) tool(ctx context.Context, input, name string, args ...string) (string, error) {
	var output strings.Builder
	_, err := p.runner.OutputOf(ctx, slices.Concat([]string{name, "-c", p.folder}, args), func(cmd *exec.Cmd) {
		cmd.Stdin, cmd.Stdout = strings.NewReader(input), &output
		if name == "postsuper" {
			cmd.Stdout = nil // it gives up root, and then cannot open a pipe as maillog_file = /dev/stdout
		}
	})
	return output.String(), err
}

func (p *postfix) push(ctx context.Context, order *v1.QueueMove, l listing) error {
	// A command of the operator, or a tool for configs, may have written the files again.
	if !p.routed || !hasBlock(filepath.Join(p.folder, "main.cf")) || !hasBlock(filepath.Join(p.folder, "master.cf")) {
		return p.route(ctx, order) // the next round finds a Postfix that has read it
	}
	if !order.GetKeepHeld() && l.count(isHeld) > 0 {
		ids, err := p.note(l)
		if err == nil {
			_, err = p.tool(ctx, strings.Join(ids, "\n")+"\n", "postsuper", "-H", "-")
		}
		if err != nil {
			return fmt.Errorf("release held messages: %w", err)
		}
	}
	// A flush fails while Postfix restarts. The next round tries again.
	_, _ = p.tool(ctx, "", "postqueue", "-f")
	return nil
}

func (p *postfix) route(ctx context.Context, order *v1.QueueMove) error {
	if _, err := p.note(listing{}); err != nil {
		return err
	}
	values, err := p.tool(ctx, "", "postconf", "-xh", "myhostname", "mydomain", "smtp_tls_security_level", "smtp_helo_name")
	if err != nil {
		return err
	}
	tables, err := p.tool(ctx, "", "postconf", "-h", "transport_maps")
	if err != nil {
		return err
	}
	s, err := settingsFor(order, filepath.Join(p.folder, tableFile), strings.Split(values, "\n"), strings.TrimSpace(tables))
	if err != nil {
		return err
	}
	// Postfix must never find a route without its table and its transport.
	if err := renameio.WriteFile(filepath.Join(p.folder, tableFile), []byte(s.table), 0o644, renameio.IgnoreUmask()); err != nil {
		return fmt.Errorf("%w; fix: let the agent write to %s", err, p.folder)
	}
	if err := setBlock(filepath.Join(p.folder, "master.cf"), s.master); err != nil {
		return err
	}
	if err := setBlock(filepath.Join(p.folder, "main.cf"), s.main); err != nil {
		return err
	}
	err = p.reload(ctx)
	p.routed = err == nil
	return err
}

// reload makes Postfix read its settings. One that is stopped reads them at its start.
func (p *postfix) reload(ctx context.Context) error {
	_, err := p.tool(ctx, "", "postfix", "reload")
	if err != nil {
		if _, stopped := p.tool(ctx, "", "postfix", "status"); stopped != nil && ctx.Err() == nil {
			return nil
		}
	}
	return err
}

func (p *postfix) begun() bool {
	return slices.ContainsFunc([]string{p.journalPath(), filepath.Join(p.folder, tableFile)}, func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	})
}

func (p *postfix) end(ctx context.Context) error {
	if p.routed = false; !p.begun() {
		return nil
	}
	// First the hold: afterwards, Postfix would deliver these messages itself.
	if err := p.holdAgain(ctx); err != nil {
		return err
	}
	for _, name := range []string{"main.cf", "master.cf"} {
		if err := setBlock(filepath.Join(p.folder, name), ""); err != nil {
			return err
		}
	}
	if err := p.reload(ctx); err != nil {
		return err
	}
	return cmp.Or(jsonfile.Remove(filepath.Join(p.folder, tableFile)), jsonfile.Remove(p.journalPath()))
}

// holdAgain holds the released messages that are still there. A listing and postsuper both miss a
// message that goes to another folder at that moment. So holdAgain also names the messages that a
// listing lacks, and continues until sureAfter listings in a row show none without its hold.
func (p *postfix) holdAgain(ctx context.Context) error {
	j, err := p.readJournal()
	if err != nil {
		return err
	}
	for clean := 0; len(j.Released) > 0; {
		l, err := list(ctx, p.runner, []string{"postqueue", "-c", p.folder, "-j"})
		if err != nil {
			return err
		}
		free := false
		for _, e := range l.entries {
			if arrival, released := j.Released[e.id]; released && arrival == e.arrival && !e.held {
				free = true
			} else {
				delete(j.Released, e.id)
			}
		}
		if len(j.Released) == 0 || inARow(&clean, !free) {
			break
		}
		if _, err := p.tool(ctx, strings.Join(slices.Collect(maps.Keys(j.Released)), "\n")+"\n", "postsuper", "-h", "-"); err != nil {
			return err
		}
	}
	return nil
}
