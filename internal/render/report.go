package render

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"roster/internal/diagnosis"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

const (
	// ReportEvery is the pause between two reports with the same result.
	ReportEvery = time.Minute
	// longestFailure is the size of the longest text that members store, in bytes.
	longestFailure = 512
	// Members store mostRisks risks, each with mostOfRisk backends and nodes.
	mostRisks, mostOfRisk = 16, 100
	// mostAddresses is their limit for the addresses of a balancer.
	mostAddresses = 64
)

// Reporter tells the members whether a balancer runs the current file, and which servers it cannot use.
type Reporter struct {
	// Name is the balancer's name. Without one, nothing is reported.
	Name string

	sent   time.Time
	failed bool
	risks  []*v1.BalancerRisk
	// addresses are those of the last file that the balancer has taken.
	addresses []string
	// unusable has the services and nodes of the last report. Another error alone is not news.
	unusable []string
}

// Report sends the result of one rendering, if it is news or a report is due.
func (r *Reporter) Report(ctx context.Context, conn grpc.ClientConnInterface, file File, failure error, unusable []*v1.UnusableServers) error {
	failed, names := failure != nil, namesOf(unusable)
	risks := storable(file.Risks)
	if file.Text == nil { // the balancer still runs the last file
		risks = r.risks
	}
	addresses := r.addresses
	if !failed { // otherwise the balancer may still run the operator's own config
		addresses = slice.Map(file.addresses[:min(len(file.addresses), mostAddresses)], netip.Addr.String)
	}
	sameRisks := slices.EqualFunc(risks, r.risks, func(a, b *v1.BalancerRisk) bool { return proto.Equal(a, b) })
	isNews := failed != r.failed || !sameRisks || !slices.Equal(names, r.unusable) || !slices.Equal(addresses, r.addresses)
	isDue := isNews || time.Since(r.sent) >= ReportEvery
	if r.Name == "" || !isDue {
		return nil
	}
	request := &v1.ReportRendererRequest{
		Name: r.Name, Unusable: unusable, Risks: risks, PlainToNodes: slices.ContainsFunc(risks, passesPlainPasswords), Addresses: addresses,
	}
	if failed {
		request.Failure = oneLine(failure.Error())
	}
	_, err := v1.NewBackendServiceClient(conn).ReportRenderer(ctx, request)
	if err == nil {
		r.sent, r.failed, r.risks, r.unusable, r.addresses = time.Now(), failed, risks, names, addresses
	}
	return err
}

func passesPlainPasswords(r *v1.BalancerRisk) bool {
	return r.GetKind() == v1.RiskKind_RISK_KIND_PLAIN_PASSWORDS && !r.GetLeftOut()
}

// storable returns as much of some risks as members store.
func storable(risks []*v1.BalancerRisk) []*v1.BalancerRisk {
	return slice.Map(risks[:min(len(risks), mostRisks)], func(r *v1.BalancerRisk) *v1.BalancerRisk {
		r = proto.CloneOf(r)
		r.Backends, r.Nodes = r.GetBackends()[:min(len(r.GetBackends()), mostOfRisk)], r.GetNodes()[:min(len(r.GetNodes()), mostOfRisk)]
		return r
	})
}

func namesOf(unusable []*v1.UnusableServers) (names []string) {
	for _, u := range unusable {
		for _, node := range u.GetNodes() {
			names = append(names, u.GetService()+"/"+node)
		}
	}
	slices.Sort(names)
	return names
}

// oneLine returns a text that members store.
func oneLine(text string) string {
	text = strings.Join(strings.Fields(strings.NewReplacer(":\n", ": ", "\n", "; ").Replace(text)), " ")
	return diagnosis.OneLine(text, longestFailure)
}
