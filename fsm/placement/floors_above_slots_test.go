package placement

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"roster/fsm/topology"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAFloorAboveTheSlotsIsAShortageThatNamesItsFix(t *testing.T) {
	for name, row := range map[string]struct {
		pools   []*v1.Pool
		service *v1.Service
		inForce uint32
		want    string
	}{
		"as many as are asked for": {[]*v1.Pool{count("imap", 4, "imap")}, &v1.Service{Name: "imap", Floor: proto.Uint32(4)}, 4, ""},
		"not reached yet": {
			[]*v1.Pool{count("imap", 4, "imap")}, &v1.Service{Name: "imap", Floor: proto.Uint32(6)}, 4,
			"FLOOR_ABOVE_SLOTS floor=6 pools=imap service=imap slots=4",
		},
		"reached by stand-ins": {
			[]*v1.Pool{weight("imap", 4, "imap"), weight("web", 6, "webdav")}, &v1.Service{Name: "imap", Floor: proto.Uint32(6)}, 6,
			"FLOOR_ABOVE_SLOTS floor=6 pools=imap service=imap slots=4 stand_ins=2",
		},
		"of two pools": {
			[]*v1.Pool{count("a", 2, "imap"), count("b", 1, "imap")}, &v1.Service{Name: "imap", Floor: proto.Uint32(4)}, 0,
			"FLOOR_ABOVE_SLOTS floor=4 pools=a,b service=imap slots=3",
		},
		"a pool that is short would do": {
			[]*v1.Pool{count("imap", 12, "imap")}, &v1.Service{Name: "imap", Floor: proto.Uint32(12)}, 0, "",
		},
		"over each zone": {
			[]*v1.Pool{where(count("imap", 1, "imap"), "zone", "a1")}, &v1.Service{Name: "imap", Floors: []*v1.Floor{{Min: 2, Per: "zone"}}}, 1,
			"FLOOR_ABOVE_SLOTS floor=2 part=region=a,zone=a1 pools=imap service=imap slots=1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			top := topologyOf(row.pools...)
			top.Services = []*v1.Service{row.service}
			target, err := Place(View{Topology: topology.Effective(top), Nodes: tenNodes(), Floors: map[string]uint32{"imap": row.inForce}})
			if err != nil {
				t.Fatal(err)
			}
			var keys []string
			for _, s := range target.Shortages {
				if s.GetPool() == "" {
					keys = append(keys, reasons.Key(s.GetReason()))
				}
			}
			if got := strings.Join(keys, "\n"); got != row.want {
				t.Errorf("said %q, not %q", got, row.want)
			}
		})
	}
}
