package main

import (
	"context"
	"errors"
	"fmt"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/render"
	"roster/proto/naming"
	v1 "roster/proto/roster/v1"
)

// validateDNS returns the mistakes in the flags that concern the formats for DNS.
func (r *renderer) validateDNS() error {
	o := r.options
	message, fix := naming.Domain(o.Domain)
	switch {
	case (r.name == render.Zone || r.name == render.Records) && (len(o.Bind)+len(r.ports) > 0 || o.Region+o.HTTPSCert != ""):
		return fmt.Errorf("--bind, --port, --region and --https-cert are for balancers; fix: remove them from --format %s", r.name)
	case r.name != render.Records && o.Domain != "":
		return errors.New("--domain is only for --format records; fix: remove it")
	case r.name != render.Records:
		return nil
	case o.Domain == "":
		return errors.New("--format records needs the mail domain; fix: add --domain example.org")
	case message != "":
		return fmt.Errorf("--domain: %s; fix: %s", message, fix)
	}
	return nil
}

// readWithSerial is like read, and adds the zone's serial and the members. Reading takes several
// calls. They belong to one serial only if it is the same before and after them.
func (r *renderer) readWithSerial(ctx context.Context, link *connect.Link) (render.Input, error) {
	const tries = 20
	var in render.Input
	for try := range tries {
		answer, err := call(ctx, r.sh, v1.NewClusterServiceClient(link).GetStatus, &v1.GetStatusRequest{Stale: r.stale})
		if err != nil {
			return in, err
		}
		status := answer.GetStatus()
		if try > 0 && in.Serial == status.GetDnsSerial() {
			return in, nil
		}
		if in, err = r.read(ctx, link); err != nil {
			return in, err
		}
		in.Serial = status.GetDnsSerial()
		for _, m := range status.GetMembers() {
			in.Members = append(in.Members, m.GetAddress())
		}
	}
	return in, errors.New("the zone changed each time while it was read; fix: try again, or transfer it from a member's --dns-listen address")
}
