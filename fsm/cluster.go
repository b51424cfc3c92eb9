package fsm

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// initCluster creates the cluster's record. It succeeds only once.
func (d *draft) initCluster(c *storev1.InitCluster) *storev1.Result {
	if d.cluster != nil {
		return refused(codeAlreadyExists, reasons.AlreadyInitialised, "name", d.cluster.GetName())
	}
	if c.GetCluster().GetId() != d.env.GetClusterId() {
		return invalid(fmt.Errorf("the cluster's id %q differs from the id %q in the envelope", c.GetCluster().GetId(), d.env.GetClusterId()))
	}
	if err := checkCluster(c.GetCluster()); err != nil {
		return invalid(err)
	}
	cluster := proto.CloneOf(c.GetCluster())
	cluster.CreateTime = d.env.GetTime()
	if cluster.GetEpoch() == 0 {
		cluster.Epoch = max(1, uint64(max(0, d.now().UnixMilli())))
	}
	if cluster.GetSchema() == 0 {
		cluster.Schema = d.env.GetSchema()
	}
	d.cluster = cluster
	d.emit(&v1.Event{Kind: EventClusterInitialised, Message: reasons.OfEvent(EventClusterInitialised, "name", cluster.GetName())})
	return &storev1.Result{Changed: true}
}

func checkCluster(c *v1.Cluster) error {
	if err := cmp.Or(checkIdentifier("cluster id", c.GetId()), checkClusterName(c.GetName())); err != nil {
		return err
	}
	if c.GetSchema() > Schema {
		return ErrSchema
	}
	return nil
}

// checkClusterName accepts only names that are valid as the host of a URI, because
// certificates contain a URI with the cluster name as its host.
func checkClusterName(name string) error {
	ok := name != "" && len(name) <= maxName
	for i, c := range []byte(name) {
		edge := i == 0 || i == len(name)-1
		ok = ok && (c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || !edge && (c == '-' || c == '.'))
	}
	if !ok {
		return fmt.Errorf("cluster name %.80q: use 1 to %d lower-case letters, digits, `-` and `.`, a letter or digit at both ends", name, maxName)
	}
	return nil
}
