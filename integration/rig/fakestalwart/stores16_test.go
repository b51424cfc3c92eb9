package fakestalwart

import (
	"fmt"
	"net"
	"net/http"
	"net/textproto"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/netns"
	"roster/integration/rig/testmail"
)

const relayPort = 2525

// relayOnce accepts the mail of one connection.
func relayOnce(l net.Listener) {
	conn, err := l.Accept()
	if err != nil {
		return
	}
	c := textproto.NewConn(conn)
	defer c.Close()
	for answer := "220 relay.example.net"; c.PrintfLine("%s", answer) == nil; answer = "250 ok" {
		line, err := c.ReadLine()
		if err != nil || line == "QUIT" {
			return
		}
		if line == "DATA" {
			_ = c.PrintfLine("354 go on")
			_, _ = c.ReadDotBytes()
		}
	}
}

func (r running16) countsMailToOthers(t *testing.T) {
	l, err := net.Listen("tcp", net.JoinHostPort(netns.Hub, strconv.Itoa(relayPort)))
	must(t, err)
	defer l.Close()
	go relayOnce(l)
	c, err := testmail.Greet(net.JoinHostPort(netns.Hub, "587"))
	must(t, err)
	defer c.Close()
	must(t, c.StartTLS(testmail.AnyCertificate()))
	must(t, c.Login("ann@example.test", password16))
	must(t, c.Send("ann@example.test", "zoe@example.net", "From: ann@example.test\r\nSubject: out\r\n\r\n"))
	// The two earlier messages came without a login, and stayed here.
	r.awaitMetrics(t, "queue_authenticated_message_queued 1", "queue_message_queued 2", "delivery_delivered 1", "delivery_attempt_start 3")
}

func (r running16) countsErrorsOfRedis(t *testing.T) {
	if _, text := r.dial.request(t, 8080, "/metrics/prometheus", "", ""); strings.Contains(text, "store_redis_error") {
		t.Error("the counter is there before its first event")
	}
	r.loseRedis(t, true)
	response, _ := r.dial.request(t, 8080, "/jmap/session", "ann@example.test:"+password16, "")
	r.loseRedis(t, false)
	if response.StatusCode != http.StatusInternalServerError {
		t.Errorf("a user gets %s", response.Status)
	}
	r.awaitMetrics(t, `store_redis_error [1-9]\d*`)
}

func (r running16) loseRedis(t *testing.T, lost bool) {
	if !r.host.Real() {
		store, err := OpenStore(filepath.Join(r.host.dir, "store"))
		must(t, err)
		must(t, store.SetFault(RedisLost, "", lost))
		return
	}
	rules := "delete table inet cut"
	if lost {
		rules = fmt.Sprintf("add table inet cut; add chain inet cut out { type filter hook output priority 0; }; "+
			"add rule inet cut out tcp dport %d reject with tcp reset", r.host.stores.Redis)
	}
	must(t, exec.Command("nft", rules).Run())
}

// watchTaskLock records the commands that Redis gets. The result waits for a lock of taskLock.
func (r running16) watchTaskLock(t *testing.T) (awaitLock func()) {
	file := filepath.Join(r.host.dir, "redis-commands")
	r.host.run(r.host.dir, "sh", "-c", fmt.Sprintf("exec redis-cli -p %d monitor >%s", r.host.stores.Redis, file))
	logged := func(pattern string) {
		await.True(t, time.Minute, "Redis gets "+pattern, func() bool {
			text, _ := os.ReadFile(file)
			return regexp.MustCompile(pattern).Match(text)
		})
	}
	logged("OK")
	return func() { logged(fmt.Sprintf(`"\\x17.* "NX" "EX" "%.0f"`, taskLock.Seconds())) } // the keys of task locks begin with 23
}
