package procfs

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A search for a family reads every process of the host, and a mail host has thousands. But only a
// process that has run can have a new child. So between two searches, only these are asked for children.

// searchEvery is the pause between two searches. Only they find a process that was never seen with its parent.
const searchEvery = time.Minute

// followed has the families whose processor time is measured, by their first process.
var followed = struct {
	sync.Mutex
	families map[ID]*followedFamily
}{families: make(map[ID]*followedFamily)}

type followedFamily struct {
	members  []*stat
	searched time.Time
}

// followFamily is like family, but quicker from its second call.
func (id ID) followFamily() []*stat {
	followed.Lock()
	defer followed.Unlock()
	maps.DeleteFunc(followed.families, func(_ ID, f *followedFamily) bool { return time.Since(f.searched) >= searchEvery })
	f := followed.families[id]
	if f != nil && listsChildren() {
		f.members = withNewChildren(f.members)
	} else {
		f = &followedFamily{members: id.family(), searched: time.Now()}
		followed.families[id] = f
	}
	return f.members
}

// withNewChildren returns those of some processes that still live, and their new descendants.
func withNewChildren(last []*stat) []*stat {
	living := make([]*stat, 0, len(last))
	known := make(map[int]bool, len(last))
	var haveRun []*stat
	for _, was := range last {
		is := refreshed(was.pid, was)
		if is == nil || is.start != was.start {
			continue
		}
		living, known[is.pid] = append(living, is), true
		if is != was {
			haveRun = append(haveRun, is)
		}
	}
	for ; len(haveRun) > 0; haveRun = haveRun[1:] {
		for _, pid := range haveRun[0].children() {
			if known[pid] {
				continue
			}
			if child := refreshed(pid, nil); child != nil {
				living, haveRun, known[pid] = append(living, child), append(haveRun, child), true
			}
		}
	}
	return living
}

// children returns the pids of the children of all threads; see proc_tid_children(5).
func (s stat) children() (pids []int) {
	lists := []string{childrenPath(s.pid)}
	if s.threads > 1 {
		lists, _ = filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", s.pid)) // the pattern is valid
	}
	for _, path := range lists {
		text, _ := os.ReadFile(path) // the thread may have ended
		for field := range strings.FieldsSeq(string(text)) {
			pid, _ := strconv.Atoi(field) // the kernel wrote it
			pids = append(pids, pid)
		}
	}
	return pids
}

func childrenPath(pid int) string { return fmt.Sprintf("/proc/%[1]d/task/%[1]d/children", pid) }

// listsChildren reports whether the kernel was built with CONFIG_PROC_CHILDREN.
var listsChildren = sync.OnceValue(func() bool {
	_, err := os.Stat(childrenPath(os.Getpid()))
	return err == nil
})
