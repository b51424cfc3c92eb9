package render

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"roster/internal/diagnosis/redact"
	v1 "roster/proto/roster/v1"
)

func TestOthersGetNoOutputOfACheckOrReload(t *testing.T) {
	const fails = "echo hunter$((1+1)); false"
	for _, target := range []Target{{Check: fails}, {Reload: fails}} {
		target.Path = filepath.Join(t.TempDir(), "file")
		_, err := target.Install(t.Context(), []byte("text"))
		report := &v1.Renderer{Failure: oneLine(err.Error())}
		if got := redact.ForOthers(report, "ask").GetFailure(); strings.Contains(got, "hunter2") || !strings.Contains(report.GetFailure(), "hunter2") {
			t.Errorf("others get %s of %s", got, report)
		}
	}
}

// reportSink stands for a member, and keeps the reports.
type reportSink struct {
	grpc.ClientConnInterface
	plain []bool
}

func (s *reportSink) Invoke(_ context.Context, _ string, request, _ any, _ ...grpc.CallOption) error {
	s.plain = append(s.plain, request.(*v1.ReportRendererRequest).GetPlainToNodes())
	return nil
}

func TestMembersLearnAtOnceWhetherPasswordsGoWithoutTLS(t *testing.T) {
	r, member := Reporter{Name: "lb"}, new(reportSink)
	plain := File{Text: []byte("a"), Risks: []*v1.BalancerRisk{{Kind: v1.RiskKind_RISK_KIND_PLAIN_PASSWORDS}}}
	for _, file := range []File{plain, {}, {Text: []byte("b")}} {
		if err := r.Report(t.Context(), member, Seen{File: file}); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(member.plain, []bool{true, false}) {
		t.Errorf("the reports say %v", member.plain)
	}
}
