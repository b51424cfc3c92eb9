package mailcert

import (
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"time"

	"roster/internal/slice"
)

// A probe sees one certificate of its endpoint. Each other one needs an extra handshake, which costs lines
// in the daemon's log. A certificate that is served as its file has it cannot change before the file does.

const (
	// extraEvery is the shortest pause between two extra handshakes with one daemon.
	extraEvery = 10 * time.Second
	// differsEvery is the pause for a certificate that differs from its file. The operator may reload at any time.
	differsEvery = time.Minute
	// After a failure, the pause doubles from differsEvery, this many times.
	mostDoublings = 6
	// mostAtOnce limits the extra handshakes of Watch.Once.
	mostAtOnce = 4
)

// extra is the last extra handshake for a file.
type extra struct {
	handshake
	// file is the file at that time. failures counts those in a row.
	file     *file
	failures int
}

// isDue reports whether the handshake must be repeated for a certificate.
func (x extra) isDue(v verdict, now time.Time) bool {
	if x.file != v.file {
		return true
	}
	if x.failures > 0 {
		return now.Sub(x.at) >= differsEvery<<min(x.failures-1, mostDoublings)
	}
	isLoaded := x.chain.equal(v.file.chain)
	// A daemon may add to the chain, and an observer may be unable to read the file.
	mayBeSameLeaf := len(v.file.chain) == 0 || x.chain.leaf().Equal(v.file.chain.leaf())
	seemsLoaded := urgency(v.report) == 0 && mayBeSameLeaf
	return !isLoaded && !seemsLoaded && now.Sub(x.at) >= differsEvery
}

// nextExtra returns the certificate that has waited longest. Of the new ones, the most urgent comes first.
func (k facts) nextExtra(verdicts []verdict, now time.Time) (_ verdict, found bool) {
	due := slice.Filter(verdicts, func(v verdict) bool { return v.runs && !v.isProbed && k.extra[v.file.place].isDue(v, now) })
	if len(due) == 0 {
		return verdict{}, false
	}
	return slices.MinFunc(due, func(a, b verdict) int {
		return cmp.Or(k.extra[a.file.place].at.Compare(k.extra[b.file.place].at), urgency(b.report)-urgency(a.report))
	}), true
}

// wishFor returns what a client must ask for to get a certificate.
func (k facts) wishFor(p pair) (name string, key x509.PublicKeyAlgorithm) {
	name = p.file.sampleName()
	for _, other := range chosen(k.files, address(p.endpoint), name) {
		switch {
		case other == p.file:
		case len(p.file.chain) > 0:
			key = p.file.chain.keyType()
		case other.chain.keyType() == x509.ECDSA:
			key = x509.RSA
		default:
			key = x509.ECDSA
		}
	}
	return name, key
}

// shakeHands makes one extra handshake if one is due, and reports whether it did.
func (w *Watch) shakeHands(ctx context.Context) bool {
	w.mu.Lock()
	v, due := w.facts.nextExtra(w.verdicts, time.Now())
	w.mu.Unlock()
	if !due {
		return false
	}
	x := extra{place: "served for " + v.file.place, at: time.Now(), file: v.file}
	name, key := w.facts.wishFor(v.pair)
	x.chain = w.cfg.Chain(ctx, v.endpoint, name, key)
	w.update(func() {
		if len(x.chain) == 0 {
			x.failures = w.facts.extra[v.file.place].failures + 1
		}
		w.facts.extra[v.file.place] = x
	})
	return true
}

// forgetExtras drops the results that a reload or a start may have changed.
func (k facts) forgetExtras() {
	for _, f := range k.files {
		if !k.extra[f.place].chain.equal(f.chain) {
			delete(k.extra, f.place)
		}
	}
}
