package mailclient

import (
	"net"

	"github.com/pires/go-proxyproto"

	v1 "roster/proto/roster/v1"
)

// Header is the header of the PROXY protocol with which a connection begins. The zero value is none.
type Header struct {
	Version v1.ProxyProtocol
	// Local is true if the connection forwards no client. Version 2 then uses the command LOCAL. Version 1 has
	// UNKNOWN for this case, but Postfix refuses it. Every other header has the connection's own addresses.
	Local bool
}

// Write sends the header.
func (h Header) Write(conn net.Conn) (err error) {
	switch {
	case h.Version == v1.ProxyProtocol_PROXY_PROTOCOL_V1:
		_, err = proxyproto.HeaderProxyFromAddrs(1, conn.LocalAddr(), conn.RemoteAddr()).WriteTo(conn)
	case h.Version == v1.ProxyProtocol_PROXY_PROTOCOL_V2 && h.Local:
		_, err = proxyproto.HeaderProxyFromAddrs(2, nil, nil).WriteTo(conn)
	case h.Version == v1.ProxyProtocol_PROXY_PROTOCOL_V2:
		_, err = proxyproto.HeaderProxyFromAddrs(2, conn.LocalAddr(), conn.RemoteAddr()).WriteTo(conn)
	}
	return err
}
