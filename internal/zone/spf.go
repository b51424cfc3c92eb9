package zone

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"roster/proto/naming"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// spfSize is the limit for a name and its text: RFC 7208, section 3.4. A record may grow beyond it,
	// up to spfTerms, because the mail of a sender that is left out would bounce.
	spfSize, spfTerms = 450, 250
	// spfParts leaves five of SPF's ten lookups to the operator's record.
	spfParts = 4
)

// SPFName returns the name that SPF records can include, without the last dot. It is "" without a zone.
func SPFName(d *v1.Dns) string {
	if d == nil {
		return ""
	}
	return "_spf." + strings.TrimSuffix(naming.Absolute(d.GetZone()), ".")
}

// spfLines returns the SPF records as lines of a master file.
func spfLines(c *v1.Traffic) (lines []string, warnings []*v1.Reason) {
	top := SPFName(c.GetDns())
	texts := spfTexts(top, c.GetSenderAddresses())
	for _, r := range c.GetDns().GetRecords() {
		name := naming.Absolute(r.GetName()) + strings.TrimPrefix(top, "_spf.")
		if texts[name] != "" && (r.GetType() == "CNAME" || strings.HasPrefix(strings.ToLower(r.GetValue()), "v=spf1")) {
			return nil, []*v1.Reason{reasons.New(reasons.DNSSPFFixed, "name", name)}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		line := fmt.Sprintf("%s. %d IN TXT", name, c.GetDns().GetTtl().GetSeconds())
		for piece := range slices.Chunk([]byte(texts[name]), 255) {
			line += " " + quote(string(piece))
		}
		if lines = append(lines, line); len(name+texts[name]) > spfSize {
			warnings = []*v1.Reason{reasons.New(reasons.DNSSPFTooLong, "name", top)}
		}
	}
	return lines, warnings
}

// spfTexts returns the text of each name. A cache may have records of different ages. So an address
// never changes its part, and the parts exist well before and after they are included.
func spfTexts(top string, addresses []string) map[string]string {
	var parts [spfParts][]netip.Addr
	for _, text := range addresses {
		if ip, ok := naming.Published(text); ok {
			neighbours, _ := ip.Prefix(ip.BitLen() - 3)
			at := sha256.Sum256(neighbours.Addr().AsSlice())[0] % spfParts
			parts[at] = append(parts[at], ip)
		}
	}
	all := slices.Concat(parts[:]...)
	if len(all) == 0 {
		return nil
	}
	texts, includes := map[string]string{top: spfText(all)}, ""
	size := len(top + texts[top])
	for i := 0; i < spfParts && size > spfSize/2; i++ {
		name := fmt.Sprintf("_%d.%s", i+1, top)
		texts[name], includes = spfText(parts[i]), includes+" include:"+name
	}
	if size > spfSize {
		texts[top] = "v=spf1" + includes + " -all"
	}
	return texts
}

// spfText returns a record that allows exactly these addresses, with the fewest prefixes.
func spfText(addresses []netip.Addr) string {
	var merged []netip.Prefix
	for _, ip := range slices.Compact(slices.SortedFunc(slices.Values(addresses), netip.Addr.Compare)) {
		p := netip.PrefixFrom(ip, ip.BitLen())
		for last := len(merged) - 1; last >= 0; last-- {
			both, _ := ip.Prefix(p.Bits() - 1)
			if merged[last] != netip.PrefixFrom(both.Addr(), p.Bits()) {
				break
			}
			merged, p = merged[:last], both
		}
		merged = append(merged, p)
	}
	terms := []string{"v=spf1"}
	for _, p := range merged[:min(len(merged), spfTerms)] {
		if p.Addr().Is4() {
			terms = append(terms, "ip4:"+strings.TrimSuffix(p.String(), "/32"))
		} else {
			terms = append(terms, "ip6:"+strings.TrimSuffix(p.String(), "/128"))
		}
	}
	return strings.Join(terms, " ") + " -all"
}
