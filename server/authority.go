package server

import (
	"bytes"
	"context"
	"sync"
	"time"

	"roster/client"
	"roster/fsm"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc"
	"roster/server/trust/authority"
)

// keepAuthorities stores the authority that init or restore created in the replicated state.
// It also starts a rotation before the authority expires, and advances the rotation.
func (m *Member) keepAuthorities(ctx context.Context) error {
	if m.signer == nil {
		return nil
	}
	for ctx.Err() == nil {
		changed := m.machine.Changed()
		next, err := m.nextAuthorities(m.machine.State())
		if next != nil && err == nil {
			_, err = rpc.Accepted(m.proposeAsLeader(ctx, &storev1.PutAuthorities{Authorities: next}))
		}
		if err != nil && ctx.Err() == nil {
			m.log.Warn("the certificate authority was not changed; trying again", "error", err)
		}
		pause.For(ctx, time.Second)
		waitForChange(ctx, changed, time.Minute)
	}
	return nil
}

// nextAuthorities returns the Authorities record to write, or nil if no change is due.
func (m *Member) nextAuthorities(state *fsm.State) (*storev1.Authorities, error) {
	now := state.Authorities()
	made, err := authority.Unrecorded(m.cfg.Dir)
	if err != nil {
		return nil, err
	}
	if made != nil {
		if now != nil && bytes.Equal(now.GetAuthorities()[0].GetCertificate(), made.GetAuthorities()[0].GetCertificate()) {
			return nil, authority.Recorded(m.cfg.Dir)
		}
		made.Index = now.GetIndex()
		return made, nil
	}
	if authority.Ending(now, m.raft.Time()) {
		return m.signer.BeginReplacement() // it waits for nobody: the first step only adds trust
	}
	if len(now.GetAuthorities()) < 2 || m.raft.Time().Before(authority.EndTime(now)) {
		return nil, nil
	}
	if members, nodes := authority.Waiting(state); len(members)+len(nodes) > 0 {
		return nil, nil
	}
	return authority.NextStep(now, m.raft.Time()), nil
}

// renewCertificate keeps this member's certificate valid. The member signs its own renewals.
func (m *Member) renewCertificate(ctx context.Context) error {
	if m.signer == nil {
		return nil
	}
	r := client.NewRenewal(m.cfg.TLS)
	r.Logger = m.log
	r.Ask = func(ctx context.Context, publicKey []byte) (*v1.Certificate, error) {
		present, err := m.cfg.TLS.Leaf()
		if err != nil {
			return nil, err
		}
		at := m.raft.Addresses()
		return m.signer.SignOwn(ctx, authority.Request{
			Identity: m.party(), PublicKey: publicKey, Hosts: authority.Hosts(at.API, at.Raft), Proven: present.NotBefore,
		})
	}
	r.Renewed = func() {
		m.trust.Store(m.cfg.TLS.TrustHash())
		m.peers.Renew()
	}
	var wait sync.WaitGroup
	defer wait.Wait()
	wait.Go(func() { m.followAuthorities(ctx, r) })
	r.Run(ctx)
	return nil
}

// followAuthorities triggers a renewal of the certificate when the authorities change.
func (m *Member) followAuthorities(ctx context.Context, r *client.Renewal) {
	var known *storev1.Authorities
	for state := range m.machine.States(ctx) {
		if now := state.Authorities(); now != known {
			known = now
			newest, err := m.signer.Newest()
			if err == nil && newest == now {
				err = m.signer.Keep(now)
			}
			if err != nil {
				m.log.Warn("the certificate authority was not stored for the next start", "error", err)
			}
			r.Trust(authority.TrustHash(newest))
		}
	}
}

// keepRootCertificate keeps root on this member's host an admin.
func (m *Member) keepRootCertificate(ctx context.Context) error {
	if m.signer == nil {
		return nil
	}
	var logged string
	for ctx.Err() == nil {
		changed := m.machine.Changed()
		err := m.signer.KeepRoot(ctx, m.party())
		if err != nil && ctx.Err() == nil && err.Error() != logged {
			logged = err.Error()
			m.log.Warn("root on this host has no new certificate", "error", err)
		}
		pause.For(ctx, rootCheckPause)
		validity := m.machine.State().Authorities().GetValidity().AsDuration()
		waitForChange(ctx, changed, min(time.Minute, validity/10))
	}
	return nil
}

// rootCheckPause is the shortest time between two looks at root's certificate.
const rootCheckPause = 500 * time.Millisecond
