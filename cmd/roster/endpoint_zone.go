package main

import (
	"roster/cmd/internal/exit"
	"roster/internal/render"
	"roster/proto/naming"
)

// validateDNS returns the mistakes in the flags that concern the formats for DNS.
func (r *renderer) validateDNS() error {
	o := r.options
	message, fix := naming.Domain(o.Domain)
	switch {
	case (r.name == render.Zone || r.name == render.Records) && (len(o.Bind)+len(r.ports) > 0 || o.Region+o.HTTPSCert != ""):
		return exit.Usagef("--bind, --port, --region and --https-cert are for balancers; fix: remove them from --format %s", r.name)
	case r.name != render.Records && o.Domain != "":
		return exit.Usagef("--domain is only for --format records; fix: remove it")
	case r.name != render.Records:
		return nil
	case o.Domain == "":
		return exit.Usagef("--format records needs the mail domain; fix: add --domain example.org")
	case message != "":
		return exit.Usagef("--domain: %s; fix: %s", message, fix)
	}
	return nil
}
