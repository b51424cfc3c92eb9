package probe

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// proxyHeader returns the PROXY protocol header for a probe's connection. A probe
// forwards no client, so version 2 uses the command LOCAL. Version 1 has UNKNOWN for
// this case, but Postfix refuses it, so version 1 uses the connection's own addresses.
func proxyHeader(version v1.ProxyProtocol, conn net.Conn) string {
	switch version {
	case v1.ProxyProtocol_PROXY_PROTOCOL_V1:
		from, err1 := netip.ParseAddrPort(conn.LocalAddr().String())
		to, err2 := netip.ParseAddrPort(conn.RemoteAddr().String())
		if err1 != nil || err2 != nil {
			return "PROXY UNKNOWN\r\n"
		}
		family := "TCP6"
		if from.Addr().Unmap().Is4() {
			family = "TCP4"
		}
		return fmt.Sprintf("PROXY %s %s %s %d %d\r\n", family, from.Addr().Unmap().WithZone(""), to.Addr().Unmap().WithZone(""), from.Port(), to.Port())
	case v1.ProxyProtocol_PROXY_PROTOCOL_V2:
		const signature, local, unspecified, length = "\r\n\r\n\x00\r\nQUIT\n", "\x20", "\x00", "\x00\x00"
		return signature + local + unspecified + length
	}
	return ""
}

// bareWithin is how long a port may take to show that it answers without a PROXY header.
const bareWithin = 2 * time.Second

// forThisHost returns the endpoint without its PROXY header, if the header is optional and the
// port answers this host without it.
func (p *Prober) forThisHost(ctx context.Context, e *v1.Endpoint) *v1.Endpoint {
	if !p.HeaderOptional || e.GetProxyProtocol() <= 0 || p.answeredAsConfigured(e) {
		return e
	}
	bare := withoutHeader(e)
	if p.answeredAsConfigured(bare) {
		return bare
	}
	ctx, cancel := context.WithTimeout(ctx, bareWithin)
	defer cancel()
	if (&Prober{Dial: p.Dial}).Check(ctx, bare) != nil {
		return e
	}
	p.answered(bare)
	return bare
}

func withoutHeader(e *v1.Endpoint) *v1.Endpoint {
	bare := proto.CloneOf(e)
	bare.ProxyProtocol = 0
	return bare
}
