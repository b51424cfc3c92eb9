package doveconf

// One of these says whether a reload ends sessions. The second replaces the first after Dovecot 2.4.5.
// doveconf prints nothing for a name that it does not know.
const (
	ShutdownClients = "shutdown_clients"
	ShutdownTimeout = "service_shutdown_clients_timeout"
)

// MissingToKeepSessions returns the line that a config needs so that a reload ends no session, or "".
func MissingToKeepSessions(settings *Section) string {
	switch timeout := settings.Get(ShutdownTimeout); {
	case timeout == "infinite", settings.Get(ShutdownClients) == "no":
		return ""
	case timeout != "":
		return ShutdownTimeout + " = infinite"
	}
	return ShutdownClients + " = no"
}
