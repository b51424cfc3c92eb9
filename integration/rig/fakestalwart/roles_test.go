package fakestalwart

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRolesSelectListeners(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		made := s.calls(1,
			`["x:NetworkListener/set",{"create":{"n":{"name":"more","protocol":"imap","bind":{"[::]:1143":true}}}},"0"]`,
			`["x:ClusterRole/set",{"create":{"n":{"name":"imap","tasks":{"@type":"EnableAll"},"listeners":{"@type":"EnableSome","listenerIds":{"5":true}}}}},"1"]`)
		if strings.Count(made, `"created":{"n":{"id":`) != 2 {
			t.Fatal(made)
		}
		s.start(2, "STALWART_ROLE=imap")
		s.start(3, "STALWART_ROLE=imapp")
		for node, want := range map[int][]int{1: {25, 993, 8080}, 2: {1143}, 3: {25, 1143, 993, 8080}} {
			var open []int
			for _, port := range []int{25, 1143, 993, 8080} {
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

func TestRequestsAreRefusedByNode(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		s.start(2)
		s.calls(1, `["x:Http/set",{"update":{"singleton":{"allowedEndpoints":{"match":{"0":{"if":"system('node_hostname') == 'mail-2.example.test' && starts_with(path, '/jmap')","then":"404"}},"else":"200"}}}},"0"]`,
			`["x:Action/set",{"create":{"r":{"@type":"ReloadSettings"}}},"1"]`)
		synctest.Wait()
		for node, want := range map[int]int{1: 200, 2: 404} {
			if response, _ := s.node(node).Request(t, 8080, "/jmap/session", "", ""); response.StatusCode != want {
				t.Errorf("node %d answers %s, not %d", node, response.Status, want)
			}
		}
	})
}

func TestAPauseStopsTheQueueOfAllNodes(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		s.start(2)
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

func TestEachProcessSchedulesPurgesAndAReloadStartsNoRunner(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		first := s.start(1)
		s.calls(1, `["x:ClusterRole/set",{"create":{"n":{"name":"r","tasks":{"@type":"EnableSome","taskTypes":{"taskScheduler":true,"outboundMta":true}},"listeners":{"@type":"EnableAll"}}}},"0"]`)
		first.Kill()
		s.start(2, "STALWART_ROLE=r")
		s.start(3, "STALWART_ROLE=r")
		all, _ := load[objects](s.Store, "objects")
		s.calls(2, `["x:ClusterRole/set",{"update":{"`+all.list("x:ClusterRole")[0].text("id")+`":{"tasks":{"@type":"EnableAll"}}}},"0"]`,
			`["x:Action/set",{"create":{"r":{"@type":"ReloadSettings"}}},"1"]`)
		time.Sleep(purgeEvery + time.Hour)
		const query = `["x:Task/query",{"calculateTotal":true},"0"]`
		if got := s.calls(2, query); !strings.Contains(got, `"total":2`) {
			t.Error(got)
		}
		s.start(4, "STALWART_ROLE=r")
		time.Sleep(time.Second)
		if got := s.calls(2, query); !strings.Contains(got, `"total":0`) {
			t.Error(got)
		}
	})
}

func TestATaskOfAKilledProcessStaysLockedForFiveMinutes(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		first := s.start(1)
		first.addTask("StoreMaintenance")
		synctest.Wait()
		first.Kill()
		s.start(2)
		for _, step := range []struct {
			after time.Duration
			want  string
		}{{4 * time.Minute, `"total":1`}, {time.Minute + taskLook + time.Second, `"total":0`}} {
			time.Sleep(step.after)
			if got := s.calls(2, `["x:Task/query",{"calculateTotal":true},"0"]`); !strings.Contains(got, step.want) {
				t.Errorf("%s, not %s", got, step.want)
			}
		}
	})
}

func TestIdleAndRememberedLoginsEnd(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		s.start(1)
		idle := s.node(1).Talk(t, 993, "TLS\n< * OK …\n> a LOGIN ann pw\n< a OK …\n> b IDLE\n< + …")
		time.Sleep(30*time.Minute - time.Second)
		idle.Say(t, "< * BYE IDLE timed out.")
		for _, want := range []int{200, 200, 500} { // after 0, 40 and 80 minutes
			if response, _ := s.node(1).Request(t, 8080, "/jmap/session", "ann:pw", ""); response.StatusCode != want {
				t.Errorf("the answer is %s, not %d", response.Status, want)
			}
			must(t, s.Store.SetAway("", true))
			time.Sleep(40 * time.Minute)
		}
	})
}

func TestATrustedProxyIsNeverBanned(t *testing.T) {
	runVirtual(t, func(t *testing.T, s *fixture) {
		must(t, edit(s.Store, "objects", func(o *objects) {
			o.update("x:SystemSettings", "singleton", object{"proxyTrustedNetworks": map[string]any{clientAddress: true}})
		}))
		s.start(1)
		s.node(1).Talk(t, 25, "> PROXY UNKNOWN\n< 220 …\n"+strings.Repeat("> WHAT\n< 500 …\n", 2*scanOffence.most))
	})
}
