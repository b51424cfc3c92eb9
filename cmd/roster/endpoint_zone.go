package main

import (
	"errors"
	"fmt"

	"roster/internal/render"
	"roster/proto/naming"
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
