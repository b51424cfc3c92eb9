package session

import (
	"testing"
	"testing/synctest"

	"roster/integration/rig/fixture"
)

func TestANewAgentWorksUnderAnOldSchemaAndIsRecordedWhenTheSchemaRises(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := fixture.NewWithSchema(t, 1)
		d := &testCluster{Log: log, t: t, hub: newHub(t, log, log.Machine)}
		log.PutMember("m1", "0.1.0", 1)
		first := hello("n-1", "imap")
		first.Capability = 7
		a := d.open(d.hub, first)
		a.welcomed()
		a.beat(1, serving("imap"))
		a.heard()
		before := log.Machine.State().Node("n-1")
		if before.GetAgentCapability() != 0 || len(before.GetReports()) != 1 {
			t.Fatalf("under schema 1, the record is %v", before)
		}

		log.PutMember("m1", "0.2.0", 2)
		a.beat(1, serving("imap"))
		a.heard()
		after := log.Machine.State().Node("n-1")
		if after.GetAgentCapability() != 7 || after.GetReportedGeneration() != 1 || after.GetGeneration() != before.GetGeneration() {
			t.Fatalf("under schema 2, the record is %v", after)
		}
		written := len(log.Commands())
		a.beat(1, serving("imap"))
		if len(a.heard()) != 1 || len(log.Commands()) != written {
			t.Errorf("the session must continue without more writes; there were %v", log.Commands()[written:])
		}
	})
}
