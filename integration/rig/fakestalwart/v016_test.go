package fakestalwart

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/integration/rig/require"
)

func TestRolesOf16SelectListeners(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start16(1, "")
		made := s.calls(1,
			`["x:NetworkListener/set",{"create":{"n":{"name":"imap","protocol":"imap","bind":{"[::]:143":true},"useTls":true,"tlsImplicit":false}}},"0"]`,
			`["x:ClusterRole/set",{"create":{"n":{"name":"imap","tasks":{"@type":"EnableAll"},"listeners":{"@type":"EnableSome","listenerIds":{"8":true}}}}},"1"]`)
		if strings.Count(made, `"created":{"n":{"id":`) != 2 {
			t.Fatal(made)
		}
		s.start16(2, "imap")
		s.start16(3, "imapp")
		for node, want := range map[int][]int{1: {25, 993, 8080}, 2: {143}, 3: {25, 143, 993, 8080}} {
			var open []int
			for _, port := range []int{25, 143, 993, 8080} {
				if conn, err := s.node(node)(port); err == nil {
					open = append(open, port)
					conn.Close()
				}
			}
			if fmt.Sprint(open) != fmt.Sprint(want) {
				t.Errorf("node %d has ports %v, not %v", node, open, want)
			}
		}
		if nodes := s.calls(1, `["x:ClusterNode/get",{"ids":null},"0"]`); strings.Count(nodes, `"status":"active"`) != 3 {
			t.Error(nodes)
		}
	})
}

func TestRequestsAreRefusedByNodeIn16(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start16(1, "")
		s.start16(2, "")
		s.calls(1, `["x:Http/set",{"update":{"singleton":{"allowedEndpoints":{"match":{"0":{"if":"system('node_hostname') == 'mail-2.example.test' && starts_with(path, '/jmap')","then":"404"}},"else":"200"}}}},"0"]`,
			`["x:Action/set",{"create":{"r":{"@type":"ReloadSettings"}}},"1"]`)
		synctest.Wait()
		for node, want := range map[int]int{1: 200, 2: 404} {
			if response, _ := s.node(node).request(t, 8080, "/jmap/session", "", ""); response.StatusCode != want {
				t.Errorf("node %d answers %s, not %d", node, response.Status, want)
			}
		}
	})
}

func TestAPauseIn16StopsTheQueueOfAllNodes(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start16(1, "")
		s.start16(2, "")
		s.calls(1, `["x:Action/set",{"create":{"p":{"@type":"PauseMtaQueue"}}},"0"]`)
		synctest.Wait()
		s.send(2, "one")
		time.Sleep(time.Hour)
		s.wantMail(0)
		if queued := s.calls(1, `["x:QueuedMessage/query",{"calculateTotal":true},"0"]`); !strings.Contains(queued, `"total":1`) {
			t.Error(queued)
		}
		s.calls(2, `["x:Action/set",{"create":{"p":{"@type":"ResumeMtaQueue"}}},"0"]`)
		s.wantMail(1)
	})
}

func TestAProcessOf16WithoutOutboundStopsAfter1024Messages(t *testing.T) {
	require.Long(t)
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start16(1, "")
		s.calls(1, `["x:ClusterRole/set",{"create":{"n":{"name":"in","tasks":{"@type":"DisableSome","taskTypes":{"outboundMta":true}},"listeners":{"@type":"EnableAll"}}}},"0"]`)
		s.start16(2, "in")
		s.calls(1, `["x:Action/set",{"create":{"r":{"@type":"ReloadSettings"}}},"0"]`)
		const message = `
			> MAIL FROM:<a@%d.test>
			< 250 …
			> RCPT TO:<ann@example.test>
			< 250 …
			> DATA
			< 354 …
			> Subject: x
			>
			> .
		`
		client := s.node(2).talk(t, 25, "< 220 …\n> HELO x.y\n< 250 …")
		for i := range 1023 { // the reload already took one place in the queue
			client.say(t, fmt.Sprintf(message, i)+"< 250 …")
		}
		client.say(t, fmt.Sprintf(message, 1023))
		_ = client.conn.SetReadDeadline(time.Now().Add(time.Hour))
		if _, err := client.in.ReadString('\n'); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the 1024th message: %v", err)
		}
		s.wantMail(1024)
		if !s.greets(clientAddress, 2) && s.node(2).talk(t, 25, "< 220 …") == nil {
			t.Error("a blocked process does not greet")
		}
	})
}

func TestEachProcessOf16SchedulesPurgesAndAReloadStartsNoRunner(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		first := s.start16(1, "")
		s.calls(1, `["x:ClusterRole/set",{"create":{"n":{"name":"r","tasks":{"@type":"EnableSome","taskTypes":{"taskScheduler":true,"outboundMta":true}},"listeners":{"@type":"EnableAll"}}}},"0"]`)
		first.Kill()
		s.start16(2, "r")
		s.start16(3, "r")
		all, _ := load[objects](s.Store, "objects")
		s.calls(2, `["x:ClusterRole/set",{"update":{"`+all.list("x:ClusterRole")[0].text("id")+`":{"tasks":{"@type":"EnableAll"}}}},"0"]`,
			`["x:Action/set",{"create":{"r":{"@type":"ReloadSettings"}}},"1"]`)
		time.Sleep(purgeEvery + time.Hour)
		const query = `["x:Task/query",{"calculateTotal":true},"0"]`
		if got := s.calls(2, query); !strings.Contains(got, `"total":2`) {
			t.Error(got)
		}
		s.start16(4, "r")
		time.Sleep(time.Second)
		if got := s.calls(2, query); !strings.Contains(got, `"total":0`) {
			t.Error(got)
		}
	})
}

func TestATaskOfAKilledProcessStaysLockedForAnHourIn16(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		first := s.start16(1, "")
		first.addTask("IndexDocument")
		synctest.Wait()
		first.Kill()
		s.start16(2, "")
		for _, step := range []struct {
			after time.Duration
			want  string
		}{{59 * time.Minute, `"total":1`}, {time.Minute + taskLook + time.Second, `"total":0`}} {
			time.Sleep(step.after)
			if got := s.calls(2, `["x:Task/query",{"calculateTotal":true},"0"]`); !strings.Contains(got, step.want) {
				t.Errorf("%s, not %s", got, step.want)
			}
		}
	})
}

func TestIdleAndRememberedLoginsEndIn16(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start16(1, "")
		idle := s.node(1).talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann pw\n< a OK …\n> b IDLE\n< + …")
		time.Sleep(30*time.Minute - time.Second)
		idle.say(t, "< * BYE IDLE timed out.")
		for _, want := range []int{200, 200, 500} { // after 0, 40 and 80 minutes
			if response, _ := s.node(1).request(t, 8080, "/jmap/session", "ann:pw", ""); response.StatusCode != want {
				t.Errorf("the answer is %s, not %d", response.Status, want)
			}
			must(t, s.Store.SetAway("", true))
			time.Sleep(40 * time.Minute)
		}
	})
}

func TestATrustedProxyIsNeverBannedIn16(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		must(t, edit(s.Store, "objects", func(o *objects) {
			o.update("x:SystemSettings", "singleton", object{"proxyTrustedNetworks": map[string]any{clientAddress: true}})
		}))
		s.start16(1, "")
		s.node(1).talk(t, 25, "> PROXY UNKNOWN\n< 220 …\n"+strings.Repeat("> WHAT\n< 500 …\n", 2*scanOffence.most))
	})
}
