package main

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/keepalived"
	"roster/proto/atomicfile"
)

const keepalivedUnit packagedUnit = "keepalived"

// planSharedAddress returns keepalived's config for --shared-address, or "" without that flag. It changes nothing.
func planSharedAddress(ctx context.Context, sh *shell, program, text string, bind []string) (string, error) {
	if text == "" {
		return "", nil
	}
	address, err := netip.ParseAddr(text)
	if err != nil {
		return "", err
	}
	address = address.Unmap()
	if !listensAt(bind, address) {
		return "", exit.Usagef("with --bind, the balancer would not always listen at %s\n  fix: leave out --bind", address)
	}
	if _, err := exec.LookPath("keepalived"); err != nil {
		return "", fmt.Errorf("%w\n  fix: install keepalived", err)
	}
	sh.printLine("Testing whether another host has %s.", address)
	return keepalived.Plan(ctx, program, address)
}

// listensAt reports whether a balancer with some --bind takes the clients of an address that its host gets later.
func listensAt(bind []string, address netip.Addr) bool {
	for _, text := range bind {
		if ip, err := netip.ParseAddr(text); err == nil && ip.IsUnspecified() && ip.Is4() == address.Is4() {
			return true
		}
	}
	return len(bind) == 0
}

// shareAddress starts keepalived with a config. A reload keeps the address on the host that has it.
func shareAddress(ctx context.Context, sh *shell, config string) error {
	if err := atomicfile.WritePublic(keepalived.File, []byte(config)); err != nil {
		return err
	}
	for _, command := range []string{"enable", "reload-or-restart"} {
		if err := keepalivedUnit.systemctl(ctx, command); err != nil {
			return err
		}
	}
	sh.printLine("Wrote %s. One working balancer has the shared address.", keepalived.File)
	return nil
}
