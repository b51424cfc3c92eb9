package metric

// Service returns the service that people mean with a name. `smtp` is the half of SMTP that has
// the metric.
func Service(name, metric string) string {
	switch {
	case name != "smtp":
		return name
	case metric == Queue:
		return "smtp-outbound"
	}
	return "smtp-inbound"
}
