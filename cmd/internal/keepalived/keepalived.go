// Package keepalived lets several balancers share the address that clients dial. It writes keepalived's config, and
// tests before that whether the address is free. The file needs nothing of Roster. Only the name of the
// interface differs between balancers. Begin reading at [Plan].
package keepalived

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"roster/internal/thishost"
)

// File is the config of keepalived's package.
const File = "/etc/keepalived/keepalived.conf"

// The reasons for which Plan refuses an address.
var (
	ErrNoNetwork = errors.New("is in no network of this host")
	ErrInUse     = errors.New("is in use")
	ErrOwnConfig = errors.New("is not a file of Roster")
)

const header = "# Written by \"roster endpoint enable\".\n"

// The balancers find each other by multicast, so no file names the others. The address has no network of its own:
// connections to the nodes must still come from the host's address, which the nodes trust.
const configFormat = header + `global_defs {
  vrrp_version 3
  enable_script_security
  script_user root
}
vrrp_script balancer {
  script "/usr/bin/systemctl is-active --quiet %s"
  interval 1
  fall 2
  init_fail
}
vrrp_instance mail {
  interface %s
  virtual_router_id %d
  advert_int 0.5
  nopreempt
  virtual_ipaddress {
    %s
  }
  track_script {
    balancer
  }
}
`

// Plan returns the text of File for a balancer's unit and the shared address. It changes nothing, and needs root.
func Plan(ctx context.Context, unit string, shared netip.Addr) (string, error) {
	old, err := os.ReadFile(File)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if len(old) > 0 && !strings.HasPrefix(string(old), header) {
		return "", fmt.Errorf("%s %w\n  fix: keep it, and leave out --shared-address; or stop keepalived, and remove the file", File, ErrOwnConfig)
	}
	device, err := deviceFor(shared)
	if err != nil {
		return "", err
	}
	text := func(id uint8) string {
		return fmt.Sprintf(configFormat, unit, device.Name, id, netip.PrefixFrom(shared, shared.BitLen()))
	}
	if id, has := idIn(string(old), shared); has { // this host may have the address now, and does not hear itself
		return text(id), nil
	}
	if slices.Contains(thishost.Addresses(), shared) {
		return "", fmt.Errorf("%s %w by this host\n  fix: choose a free address of its network", shared, ErrInUse)
	}
	seen, err := look(ctx, device, shared)
	if err != nil {
		return "", err
	}
	id, err := seen.chooseID(shared)
	return text(id), err
}

// idIn returns the router id in a text of File, if that is for an address.
func idIn(config string, shared netip.Addr) (id uint8, has bool) {
	_, rest, _ := strings.Cut(config, "virtual_router_id")
	_, err := fmt.Sscan(rest, &id)
	return id, err == nil && strings.Contains(config, " "+shared.String()+"/")
}

// deviceFor returns the interface whose network has an address.
func deviceFor(shared netip.Addr) (*net.Interface, error) {
	devices, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, device := range devices {
		addresses, _ := device.Addrs() // it was removed meanwhile
		for _, address := range addresses {
			network, _ := netip.ParsePrefix(address.String())
			if network.Contains(shared) && !network.IsSingleIP() && shared.IsGlobalUnicast() {
				return &device, nil
			}
		}
	}
	return nil, fmt.Errorf("%s %w\n  fix: choose a free address of the network that the balancers share", shared, ErrNoNetwork)
}
