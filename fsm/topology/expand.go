package topology

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/internal/mail/background"
	"roster/internal/mail/service"
	v1 "roster/proto/roster/v1"
	"roster/proto/strictyaml"
)

// bothSMTP is the name that means both SMTP services in a file.
const bothSMTP = "smtp"

var smtpServices = []string{"smtp-inbound", "smtp-outbound"}

// expandServices replaces `smtp` with the two SMTP services. Errors about either service
// point to the position of `smtp` in the file.
func expandServices(t *v1.Topology, at *strictyaml.Place) {
	for i, pool := range t.GetPools() {
		list := at.Find(path{"pools"}.Item(i).To("services"))
		pool.Services, list.Items = expandNames(pool.Services, list.Items)
	}
	entries := at.Find(path{"services"})
	var services []*v1.Service
	var items []*strictyaml.Place
	for i, s := range t.GetServices() {
		if s.GetName() != bothSMTP {
			services, items = append(services, s), append(items, entries.Items[i])
			continue
		}
		for _, name := range smtpServices {
			entry := proto.CloneOf(s)
			entry.Name = name
			services, items = append(services, entry), append(items, entries.Items[i])
		}
	}
	if len(services) > 0 {
		t.Services, entries.Items = services, items
	}
}

// withOneSMTP returns a copy that can be validated with the paths of the file. In it, `smtp` stands for
// only one of its services.
func withOneSMTP(t *v1.Topology) *v1.Topology {
	t = proto.CloneOf(t)
	for _, pool := range t.GetPools() {
		if at := slices.Index(pool.GetServices(), bothSMTP); at >= 0 {
			pool.Services[at] = smtpServices[0]
		}
	}
	for _, s := range t.GetServices() {
		if s.GetName() == bothSMTP {
			s.Name = smtpServices[0]
		}
	}
	declareLaterServices(t)
	return t
}

// laterServices returns the services that Roster knows beside KnownServices. Apply takes them for
// services of the operator's own.
func laterServices() []string { return append([]string{service.Exchange}, background.All()...) }

// AllServices returns KnownServices, followed by exchange and the background tasks.
func AllServices() []string { return append(KnownServices(), laterServices()...) }

// declareLaterServices adds an entry for each of laterServices that a pool names. A file needs none, and
// the stored topology stays valid under every schema.
func declareLaterServices(t *v1.Topology) {
	for _, name := range laterServices() {
		if slices.Contains(Placed(t), name) && !slices.ContainsFunc(t.GetServices(), func(s *v1.Service) bool { return s.GetName() == name }) {
			t.Services = append(t.Services, &v1.Service{Name: name})
		}
	}
}

// expandNames replaces `smtp` in a list of names with the two SMTP services. at has the
// file position of each name, or is nil. Both services get the position of `smtp`.
func expandNames(names []string, at []*strictyaml.Place) ([]string, []*strictyaml.Place) {
	var wide []string
	var places []*strictyaml.Place
	for i, name := range names {
		as := []string{name}
		if name == bothSMTP {
			as = smtpServices
		}
		for _, n := range as {
			wide = append(wide, n)
			if at != nil {
				places = append(places, at[i])
			}
		}
	}
	return wide, places
}

// smtpHint explains why a service is listed twice although the file names it
// only once.
func smtpHint(name string) string {
	if slices.Contains(smtpServices, name) {
		return " (smtp stands for smtp-inbound and smtp-outbound)"
	}
	return ""
}
