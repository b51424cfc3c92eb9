package probe

import (
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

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
	trial := &Prober{Dial: p.Dial, OnHandshake: p.OnHandshake, wish: p.wish}
	if trial.Check(ctx, bare) != nil {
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
