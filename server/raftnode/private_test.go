package raftnode

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// checkedRaft is the version of the library whose source private.go was checked against.
const checkedRaft = "github.com/hashicorp/raft@v1.7.3/"

// A field can keep its name and type and still be used in another way, so each new version
// needs a reader.
func TestRaftIsTheVersionWhosePrivateFieldsWereChecked(t *testing.T) {
	code := reflect.ValueOf(raft.NewRaft).Pointer()
	if file, _ := runtime.FuncForPC(code).FileLine(code); !strings.Contains(file, checkedRaft) {
		t.Fatalf(`raft is built from %s. Check these facts in its source, and then change checkedRaft:
  1. conf holds a Config. Raft loads it at each use, and stores it only in NewRaft and ReloadConfig.
  2. A leader works with a LeaderLeaseTimeout above its HeartbeatTimeout.
  3. lastContactLock guards lastContact.
  4. After a signal on followerNotifyCh, a follower with an old lastContact starts an election.
  5. A heartbeat of the current term changes only lastContact on a follower that knows its leader.
If hashicorp/raft#695 is fixed, delete heartbeat.go.`, file)
	}
}

func TestThePrivateFieldsAreThoseThatRaftUses(t *testing.T) {
	node := newClusterOf(t, 1, nil).leader().node
	node.configure(func(conf *raft.Config) { conf.TrailingLogs = 7 })
	if got := node.raft().ReloadableConfig().TrailingLogs; got != 7 {
		t.Errorf("raft keeps %d entries, want 7", got)
	}

	var idle raft.Raft
	signals := make(chan struct{}, 1)
	*privateFieldsOf(&idle).followerNotifyCh = signals
	heard := idle.LastContact()
	expireHeartbeat(&idle, heard, lanHeartbeat)
	if got := idle.LastContact(); !got.Equal(heard.Add(-lanHeartbeat)) || len(signals) != 1 {
		t.Errorf("the last contact is %v, and the follower got %d signals", got, len(signals))
	}
}

func TestOnlyOneFileUsesPrivateFieldsAndNoneReloadsTheConfig(t *testing.T) {
	forbidden := regexp.MustCompile(`"reflect"|"unsafe"|privateFieldsOf|\.ReloadConfig\(`)
	paths, err := filepath.Glob("*.go")
	must(t, err)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		must(t, err)
		if found := forbidden.Find(text); found != nil && path != "private.go" && !strings.HasSuffix(path, "_test.go") {
			t.Errorf("%s has %s; fix: use the functions of private.go", path, found)
		}
	}
}
