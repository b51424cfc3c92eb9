// Package decide makes the decisions of an agent about one daemon. It is pure: observations and the
// time go in, and a value comes out. It must not know drivers, members or the kernel. Begin reading
// at Clients.
package decide

import v1 "roster/proto/roster/v1"

// Short names for the states of a service.
const (
	unseen  = v1.ServiceState_SERVICE_STATE_UNSPECIFIED
	serving = v1.ServiceState_SERVICE_STATE_SERVING
	failing = v1.ServiceState_SERVICE_STATE_FAILING
)
