package probe

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	v1 "roster/proto/roster/v1"
)

// bareWithin is how long a port may take to show that it answers without a PROXY header.
const bareWithin = 2 * time.Second

// forThisHost returns the endpoint without its PROXY header, unless the header is needed. An optional one
// is needed only if the port answers with it, and directly afterwards not without it. A port that
// is not open yet, or whose server still starts, does not answer without it either.
func (p *Prober) forThisHost(ctx context.Context, e *v1.Endpoint) *v1.Endpoint {
	if !p.HeaderOptional || e.GetProxyProtocol() <= 0 || p.answeredAsConfigured(e) {
		return e
	}
	bare := withoutHeader(e)
	if p.answeredAsConfigured(bare) {
		return bare
	}
	switch err := p.try(ctx, bare, bareWithin); {
	case err == nil, errors.Is(err, ErrRefused):
		return bare
	case p.backoffError(e) != nil:
		return e
	}
	began := time.Now()
	withHeader := p.trial().Check(ctx, e)
	if p.try(ctx, bare, bareWithin+min(time.Since(began), bareWithin)) == nil {
		return bare
	}
	if errors.Is(withHeader, ErrRefused) || errors.Is(withHeader, ErrTimeout) {
		return bare // nothing is known yet, and an answer to a needless header must not be remembered
	}
	return e
}

// try checks an endpoint, and remembers only a success.
func (p *Prober) try(ctx context.Context, e *v1.Endpoint, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	err := p.trial().Check(ctx, e)
	if err == nil {
		p.answered(e)
	}
	return err
}

func (p *Prober) trial() *Prober {
	return &Prober{Dial: p.Dial, OnHandshake: p.OnHandshake, wish: p.wish}
}

func withoutHeader(e *v1.Endpoint) *v1.Endpoint {
	bare := proto.CloneOf(e)
	bare.ProxyProtocol = 0
	return bare
}
