package platform

// Database is the server of a platform with MariaDB. Its database mail has these tables:
//
//	users (email, password, quota, active)
//	aliases (source, destination)
//	domains (name)
type Database struct{ host *Host }

// Database returns the user database, which must be MariaDB.
func (p *Platform) Database() Database { return Database{p.Backend} }

// Query runs SQL statements, and returns their rows with tabs between the columns.
func (d Database) Query(statements string) string {
	d.host.Platform.T.Helper()
	return d.host.Sh("mariadb --batch --skip-column-names mail <<'END'\n" + statements + "\nEND")
}

// Stop shuts the server down, and waits for its end.
func (d Database) Stop() {
	d.host.Platform.T.Helper()
	d.host.stop("/run/mysqld/mysqld.pid")
}

// Start starts the server, and waits until it answers.
func (d Database) Start() {
	d.host.Platform.T.Helper()
	d.host.Sh("sh -e /run/start-mariadb")
}

// Restart stops the server, and starts it at once.
func (d Database) Restart() {
	d.host.Platform.T.Helper()
	d.Stop()
	d.Start()
}

// DatabaseStopped stops MariaDB for all hosts. Use it on one host only.
func DatabaseStopped(h *Host) (repair func()) {
	h.Platform.Database().Stop()
	return h.Platform.Database().Start
}

// RspamdStopped stops the rspamd of a host. After the repair, it listens again.
func RspamdStopped(h *Host) (repair func()) {
	h.stop("/run/rspamd.pid")
	return func() { h.Sh("sh -e /run/start-rspamd") }
}

// stop ends the process whose id is in a file, and waits for its end.
func (h *Host) stop(pidFile string) {
	h.Platform.T.Helper()
	h.Sh(`read -r pid <` + pidFile + `; kill "$pid"; timeout 60 tail -f -s 0.05 --pid "$pid" /dev/null`)
}
