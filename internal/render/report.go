package render

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strconv"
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

// Reporter tells the members how a balancer is.
type Reporter struct {
	// Name is the balancer's name. Without one, nothing is reported.
	Name string
	// SharedAddress is the address that the balancer shares with others. It may be empty.
	SharedAddress string

	// last is the last report that the members have taken. It was made at worded, and last repeated at sent.
	last         *v1.ReportRendererRequest
	worded, sent time.Time
	// interval is 0 unless the members have asked for more frequent reports.
	interval time.Duration
}

// Seen is what a renderer knows about its balancer.
type Seen struct {
	// File and Failure are the result of the last rendering and installation.
	File               File
	Failure            error
	Unusable, Disabled []*v1.UnusableServers
	Ports              []*v1.BalancerPort
}

// Report sends what a renderer has seen, if that is news or a report is due.
func (r *Reporter) Report(ctx context.Context, conn grpc.ClientConnInterface, seen Seen) error {
	if r.Name == "" {
		return nil
	}
	request := r.requestFor(seen)
	if r.last != nil && proto.Equal(withoutErrors(request), withoutErrors(r.last)) {
		if time.Since(r.sent) < cmp.Or(r.interval, ReportEvery) {
			return nil
		}
		if time.Since(r.worded) < ReportEvery { // another text of an error alone is no news
			request = r.last
		}
	}
	answer, err := v1.NewBackendServiceClient(conn).ReportRenderer(ctx, request)
	if err != nil {
		return err
	}
	if request != r.last {
		r.last, r.worded = request, time.Now()
	}
	r.sent, r.interval = time.Now(), answer.GetInterval().AsDuration()
	return nil
}

func (r *Reporter) requestFor(seen Seen) *v1.ReportRendererRequest {
	request := &v1.ReportRendererRequest{
		Name: r.Name, Unusable: seen.Unusable, Disabled: seen.Disabled, Ports: seen.Ports, Risks: r.last.GetRisks(), Addresses: r.last.GetAddresses(),
		SharedAddress: r.SharedAddress,
	}
	if seen.File.Text != nil { // otherwise the balancer still runs the last file
		request.Risks = storable(seen.File.Risks)
	}
	request.PlainToNodes = slices.ContainsFunc(request.GetRisks(), passesPlainPasswords)
	if seen.Failure != nil {
		request.Failure = oneLine(seen.Failure.Error())
		return request // the balancer may still run the operator's own config
	}
	request.Addresses = slice.Map(seen.File.addresses[:min(len(seen.File.addresses), mostAddresses)], netip.Addr.String)
	return request
}

// withoutErrors returns a report that says what fails, but not how.
func withoutErrors(report *v1.ReportRendererRequest) *v1.ReportRendererRequest {
	names := namesOf(report.GetUnusable())
	report = proto.CloneOf(report)
	report.Failure, report.Unusable = strconv.FormatBool(report.GetFailure() != ""), []*v1.UnusableServers{{Nodes: names}}
	return report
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
