package stalwart

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/program"
	"roster/integration/rig/renewal"
	"roster/integration/rig/require"
	"roster/integration/rig/testcert"
	"roster/internal/slice"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func TestCertificatesOfStalwartExpireAndAreRenewed(t *testing.T) {
	require.Slow(t)
	// The database has one path for all nodes, so each node mounts its own folder there.
	shared, nodes := t.TempDir(), []renewal.Node{}
	s := threeReal(t, scenario{
		settings: func(now program.Settings) error {
			certificate, key := testcert.New(testcert.Month).Write(shared)
			_, err := now.Create("x:Certificate", program.Object{
				"certificate": program.Object{"@type": "File", "filePath": certificate}, "privateKey": program.Object{"@type": "File", "filePath": key},
			})
			return err
		},
		node: func(n *cluster.Node) {
			own, within, d := filepath.Join(shared, n.ID), n.Within, n.Daemons[0]
			testcert.New(testcert.Month).Write(own)
			n.Within = func(argv ...string) []string {
				return within(slices.Concat([]string{"unshare", "-m", "sh", "-c", `mount --bind "$0" "$0/.." && exec "$@"`, own}, argv)...)
			}
			slice.Find(d.Services, (*filev1.ServiceConfig).GetName, "imap").Endpoints[0].Tls = v1.Tls_TLS_STARTTLS
			nodes = append(nodes, renewal.Node{ID: n.ID, Address: n.Host, Dir: own})
		},
	})
	if s == nil {
		return
	}
	s.adjust = func(top *v1.Topology) {
		top.Pools[0].Size, top.Pools[0].Exclude = &v1.Pool_Count{Count: 2}, []string{nodes[2].ID}
	}
	s.begin("unified")
	s.settle("unified")
	idle, err := openMailboxAt(nodes[0].Address+":143", ann)
	if err != nil {
		t.Fatal(err)
	}
	site := renewal.Site{Cluster: s.Cluster, First: nodes[0], Second: nodes[1], Spare: nodes[2], Daemons: []string{"stalwart"}, Idle: idle}
	// A reload would reach the node with the expired file, which would then serve no valid certificate.
	site.Expired = func() {
		testcert.New(2 * testcert.Month).Write(nodes[1].Dir)
		site.Says("degraded", reasons.MailCertificateOld, nodes[1].ID)
		cluster.HoldsFor(t, 10*time.Second, "the setting stays", func() error {
			if ids, err := (program.Settings{Base: "http://" + front("jmap"), Password: password}).List("x:Certificate"); len(ids) != 1 {
				return fmt.Errorf("the certificates are %v: %w", ids, err)
			}
			return nil
		})
		site.Says("degraded", reasons.MailCertificateOld, nodes[1].ID) // the renewed file is still not loaded
	}
	site.Run(t)
}
