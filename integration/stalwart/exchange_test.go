package stalwart

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

const activeSync = "/Microsoft-Server-ActiveSync"

// errNoSubscription means that the request reached a process that does not know the subscription.
var errNoSubscription = errors.New("ErrorSubscriptionNotFound")

// outlook is a client of EWS with a pull subscription. Each request has a new connection.
type outlook struct {
	user string
	// ewsAnswer is the answer to its last Subscribe.
	ewsAnswer
}

type ewsAnswer struct {
	Code      string `xml:"ResponseCode"`
	ID        string `xml:"SubscriptionId"`
	Watermark string
}

func (o *outlook) call(address, operation string) (ewsAnswer, error) {
	body := `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/" xmlns="http://schemas.microsoft.com/exchange/services/2006/messages"` +
		` xmlns:t="http://schemas.microsoft.com/exchange/services/2006/types"><s:Body>` + operation + `</s:Body></s:Envelope>`
	request, _ := http.NewRequest(http.MethodPost, "http://"+address+"/eWs/Exchange.asmx", strings.NewReader(body))
	request.SetBasicAuth(o.user, password)
	request.Header.Set("Content-Type", "text/xml; charset=utf-8")
	request.Close = true
	got, err := browser.Do(request)
	if err != nil {
		return ewsAnswer{}, err
	}
	defer func() { _ = got.Body.Close() }()
	var envelope struct {
		Body struct {
			Response struct {
				Messages struct {
					Answer ewsAnswer `xml:",any"`
				} `xml:"ResponseMessages"`
			} `xml:",any"`
		}
	}
	err = xml.NewDecoder(got.Body).Decode(&envelope)
	switch answer := envelope.Body.Response.Messages.Answer; answer.Code {
	case "NoError":
		return answer, nil
	case errNoSubscription.Error():
		return answer, errNoSubscription
	default:
		return answer, errors.Join(fmt.Errorf("%s: %q", got.Status, answer.Code), err)
	}
}

func (o *outlook) subscribe() (err error) {
	o.ewsAnswer, err = o.call(front("jmap"), `<Subscribe><PullSubscriptionRequest><t:FolderIds><t:DistinguishedFolderId Id="inbox"/></t:FolderIds>`+
		`<t:EventTypes><t:EventType>NewMailEvent</t:EventType></t:EventTypes><t:Timeout>60</t:Timeout></PullSubscriptionRequest></Subscribe>`)
	return err
}

func (o *outlook) poll(address string) error {
	_, err := o.call(address, "<GetEvents><SubscriptionId>"+o.ID+"</SubscriptionId><Watermark>"+o.Watermark+"</Watermark></GetEvents>")
	return err
}

// webAddress returns the address of a node's port for JMAP and Exchange.
func (s *mailSite) webAddress(node string) string {
	return net.JoinHostPort(s.Hosts[node].Address, fmt.Sprint(ports["jmap"]))
}

// subscribeAll subscribes each client through HAProxy, and polls there. It returns the one node that knows each subscription.
func (s *mailSite) subscribeAll(clients []*outlook, nodes ...string) map[*outlook]string {
	s.t.Helper()
	homes := make(map[*outlook]string)
	for _, c := range clients {
		err := c.subscribe()
		for range 2 * len(nodes) {
			err = errors.Join(err, c.poll(front("jmap")))
		}
		if err != nil {
			s.t.Fatalf("%s does not stay on one node: %v", c.user, err)
		}
		for _, node := range nodes {
			if c.poll(s.webAddress(node)) != nil {
				continue
			}
			if homes[c] != "" {
				s.t.Fatalf("%s and %s know one subscription, so this test shows nothing", homes[c], node)
			}
			homes[c] = node
		}
		if homes[c] == "" {
			s.t.Fatalf("%s is on none of %v", c.user, nodes)
		}
	}
	return homes
}

// statusOf returns the status of an anonymous request at a node.
func (s *mailSite) statusOf(node, method, path string) int {
	s.t.Helper()
	request, _ := http.NewRequest(method, "http://"+s.webAddress(node)+path, nil)
	request.Close = true
	got, err := browser.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	_ = got.Body.Close()
	return got.StatusCode
}

// withExchange gives all web services of a node the port of JMAP, as a discovered config does.
func withExchange(n *cluster.Node) {
	d := n.Daemons[0]
	d.Services = append(d.Services, &filev1.ServiceConfig{Name: "exchange", Endpoints: []*filev1.EndpointConfig{{Host: n.Host, Path: activeSync}}})
	for _, s := range d.GetServices() {
		if s.GetName() == "webdav" || s.GetName() == "exchange" {
			s.Endpoints[0].Port = uint32(ports["jmap"])
		}
	}
}

func TestAnExchangeClientStaysOnOneNodeAndFollowsADrain(t *testing.T) {
	require.Long(t)
	var clients []*outlook
	o := scenario{nodes: 3, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", as: "1.4.0", node: withExchange}
	for i := range 9 {
		clients = append(clients, &outlook{user: fmt.Sprintf("user%d@example.test", i)})
		o.users = append(o.users, clients[i].user)
	}
	o.settings = func(now program.Settings) error {
		return now.Update("x:Exchange", "singleton", program.Object{"enable": true})
	}
	s, _ := o.start(t)
	if s == nil {
		return
	}
	all := []string{"node-1", "node-2", "node-3"}

	t.Log("the topology lacks exchange, so the nodes of JMAP have its clients")
	s.proxy.Await("exchange.jmap", all...)
	s.proxy.AwaitFullWeight("exchange.jmap", all...)
	s.subscribeAll(clients, all...)

	t.Log("the topology places exchange")
	s.place("with-exchange", &v1.Pool{Name: "all", Services: []string{"imap", "jmap", "exchange", "webdav", "smtp-inbound"}, Size: &v1.Pool_All{All: true}})
	s.proxy.Await("exchange", all...)
	s.proxy.AwaitFullWeight("exchange", all...)
	homes := s.subscribeAll(clients, all...)
	round, err := s.Verify("--user", ann, "--password-file", s.File("probe", password), "--allow-unverified")
	if err != nil || !slices.Equal(round.Passed("exchange"), all) {
		t.Errorf("verify: %v, %s", err, round)
	}

	drained := homes[clients[0]]
	stay := slices.DeleteFunc(slices.Clone(all), func(node string) bool { return node == drained })
	t.Logf("%s drains", drained)
	s.CLI("node", "drain", drained).OK(t)
	s.proxy.Await("exchange", stay...)
	var moved []*outlook
	for _, c := range clients {
		var want error
		if homes[c] == drained {
			want, moved = errNoSubscription, append(moved, c)
		}
		if err := c.poll(front("jmap")); !errors.Is(err, want) {
			t.Errorf("%s was on %s, and gets %v", c.user, homes[c], err)
		}
	}
	if len(moved) == len(clients) {
		t.Errorf("all clients were on %s", drained)
	}
	s.subscribeAll(moved, stay...)
	s.CLI("node", "undrain", drained).OK(t)

	t.Log("each web service has its own node")
	own := func(service, node string) *v1.Pool {
		return &v1.Pool{Name: service, Services: []string{service, "imap", "smtp-inbound"}, Nodes: []string{node}, Size: &v1.Pool_Count{Count: 1}}
	}
	s.place("apart", own("jmap", "node-1"), own("webdav", "node-2"), own("exchange", "node-3"))
	s.proxy.Await("exchange", "node-3")
	s.subscribeAll(clients[:2], "node-3")
	await.True(t, bound, "node-2 refuses Exchange, and node-3 the other services", func() bool {
		time.Sleep(time.Second) // Stalwart limits anonymous requests
		return s.statusOf("node-2", http.MethodOptions, activeSync) == http.StatusNotFound &&
			s.statusOf("node-2", http.MethodPost, "/eWs/Exchange.asmx") == http.StatusNotFound &&
			s.statusOf("node-3", http.MethodGet, "/jmap/session") == http.StatusNotFound &&
			s.statusOf("node-3", http.MethodOptions, "/dav/cal") == http.StatusNotFound
	})
	for _, node := range all {
		if got := s.statusOf(node, http.MethodGet, "/autodiscover/autodiscover.json?Email="+ann+"&Protocol=AutodiscoverV1"); got != http.StatusOK {
			t.Errorf("Autodiscover at %s gets %d", node, got)
		}
	}
}

// place applies a topology with some pools, and waits for it.
func (s *mailSite) place(name string, pools ...*v1.Pool) {
	s.t.Helper()
	s.adjust = func(t *v1.Topology) {
		t.Name, t.Pools = name, pools
		t.Services = append(t.Services, &v1.Service{Name: "exchange"})
	}
	s.begin("unified")
	s.settle(name)
}
