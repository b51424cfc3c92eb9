package connect

import (
	"crypto/x509"
	"maps"
	"path/filepath"
	"slices"

	"roster/client/identity"
	"roster/proto/hostport"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/raftnode"
	"roster/server/trust/authority"
)

// rootContext returns the context of root on the host of a member with this data folder. It returns nil for an
// account that cannot read the folder. A member on loopback has none: see localAdmin.
func rootContext(data string) *filev1.Context {
	member, err := raftnode.Load(data)
	files := identity.In(authority.RootFolder(data))
	if err != nil || hostport.IsLoopback(member.Address) || !files.Exist() {
		return nil
	}
	peers, _ := raftnode.ReadPeers(data) // without them, commands call only this member
	members := append([]string{member.Address}, slices.Sorted(maps.Values(peers))...)
	return &filev1.Context{Name: member.ClusterName, Members: members, Ca: files.CA, Cert: files.Cert, Key: files.Key}
}

// addRoot adds the context of root on a member's host. A context of the same name hides it, so a viewer
// never becomes an admin. The exception is a context with the first admin's certificate, once that has ended.
func (k Contexts) addRoot(data string) {
	root := rootContext(data)
	if root == nil {
		return
	}
	i := slices.IndexFunc(k.Contexts, func(c *filev1.Context) bool { return c.GetName() == root.GetName() })
	switch {
	case i < 0:
		k.Contexts = append(k.Contexts, root)
	case filepath.Dir(k.Contexts[i].GetCert()) == authority.AdminFolder(data) && hasEnded(filesOf(k.Contexts[i]), filesOf(root)):
		k.Contexts[i] = root
	default:
		return
	}
	k.Files[root.GetName()] = data
}

// hasEnded reports whether a certificate is gone, has expired, or is from none of the authorities in current.
func hasEnded(files, current identity.Files) bool {
	leaf, err := files.Leaf()
	if err != nil || files.Expired() {
		return true
	}
	return !slices.ContainsFunc(current.Certificates(), func(c *x509.Certificate) bool { return leaf.CheckSignatureFrom(c) == nil })
}

func filesOf(c *filev1.Context) identity.Files {
	return identity.Files{CA: c.GetCa(), Cert: c.GetCert(), Key: c.GetKey()}
}
