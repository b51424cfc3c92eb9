package dev

import "testing"

func TestClustersThatStartTogetherHaveDifferentPorts(t *testing.T) {
	one, other := newPorts(), newPorts()
	defer one.close()
	defer other.close()
	a, _, err := one.member(0)
	if err != nil {
		t.Fatal(err)
	}
	b, _, err := other.member(0)
	if err != nil {
		t.Fatal(err)
	}
	if a == b {
		t.Errorf("both get %s", a)
	}
}

func TestAPortWithoutAListenerStaysWithItsCluster(t *testing.T) {
	one := &ports{next: portLow}
	defer one.close()
	taken, err := one.take()
	if err != nil {
		t.Fatal(err)
	}
	other := &ports{next: taken}
	defer other.close()
	if port, err := other.take(); err != nil || port == taken {
		t.Errorf("one cluster has port %d, and the other gets %d, %v", taken, port, err)
	}
}
