package program

import "fmt"

// Config returns a config file of 0.15 for a node of a cluster. It has no listener. The
// fake also accepts it without stores.
func (s Stores) Config(node int, password string) string {
	return fmt.Sprintf(config, node, password, s.Host, s.PostgreSQL, s.Database, s.Redis)
}

// Without a name server, Stalwart cannot find Pyzor's default host, and then applies no
// settings.
const config = `
[server]
hostname = "mail-%[1]d.example.test"
socket.reuse-port = true

[authentication.fallback-admin]
user = "admin"
secret = %[2]q

[tracer.stdout]
type = "stdout"
level = "info"
ansi = false
enable = true

[cluster]
node-id = %[1]d
coordinator = "redis"

[spam-filter]
enable = false
pyzor.enable = false

[storage]
data = "postgresql"
fts = "postgresql"
blob = "postgresql"
lookup = "redis"
directory = "internal"

[store.postgresql]
type = "postgresql"
host = %[3]q
port = %[4]d
database = %[5]q
user = "postgres"
password = ""
timeout = "15s"
pool.max-connections = 10

[store.redis]
type = "redis"
urls = ["redis://%[3]s:%[6]d"]
redis-type = "single"

[directory.internal]
type = "internal"
store = "postgresql"
`

// Config16 returns the config file of 0.16, which is the same for all nodes.
func (s Stores) Config16() string {
	return fmt.Sprintf(`{"@type":"PostgreSql","host":%q,"port":%d,"database":%q,"authUsername":"postgres","authSecret":{"@type":"None"}}`,
		s.Host, s.PostgreSQL, s.Database)
}

// Listeners returns the end of a config file of 0.15. It opens IMAP 143 and 993, SMTP
// 25 and 587, JMAP 8080 and WebDAV 8081 at an address, and management on
// 127.0.0.1:9000.
func Listeners(address string) string { return fmt.Sprintf(listeners, address) }

const listeners = `
[server.listener.imap]
bind = ["%[1]s:143"]
protocol = "imap"

[server.listener.imaps]
bind = ["%[1]s:993"]
protocol = "imap"
tls.implicit = true

[server.listener.smtp]
bind = ["%[1]s:25"]
protocol = "smtp"

[server.listener.submission]
bind = ["%[1]s:587"]
protocol = "smtp"

[server.listener.jmap]
bind = ["%[1]s:8080"]
protocol = "http"

[server.listener.dav]
bind = ["%[1]s:8081"]
protocol = "http"

[server.listener.manage]
bind = ["127.0.0.1:9000"]
protocol = "http"

[http]
allowed-endpoint = [{if = "listener == 'jmap' && starts_with(url_path, '/dav')", then = "404"},
  {if = "listener == 'dav' && starts_with(url_path, '/jmap')", then = "404"}, {else = "200"}]

[config]
local-keys = ["store.*", "directory.*", "tracer.*", "!server.blocked-ip.*", "!server.allowed-ip.*", "server.*",
  "certificate.*", "config.local-keys.*", "authentication.fallback-admin.*", "cluster.*", "storage.data",
  "storage.blob", "storage.lookup", "storage.fts", "storage.directory", "http.allowed-endpoint.*"]
`
