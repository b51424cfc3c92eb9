package render

import (
	"context"
	"strings"
	"time"

	"google.golang.org/grpc"

	"roster/proto/readable"
	v1 "roster/proto/roster/v1"
)

// HostPrefix begins the name in the certificate that a balancer's host gets for a join token.
const HostPrefix = "host-"

const (
	// ReportEvery is the pause between two reports with the same result.
	ReportEvery = time.Minute
	// longestFailure is the size of the longest text that members store, in bytes.
	longestFailure = 512
)

// Reporter tells the members whether a balancer runs the current file, so that status can name it.
type Reporter struct {
	// Name is the balancer's name. Without one, nothing is reported.
	Name string

	sent   time.Time
	failed bool
}

// Report sends the result of one rendering, if it is news or a report is due.
func (r *Reporter) Report(ctx context.Context, conn grpc.ClientConnInterface, failure error) error {
	if r.Name == "" || r.failed == (failure != nil) && time.Since(r.sent) < ReportEvery {
		return nil
	}
	request := &v1.ReportRendererRequest{Name: r.Name}
	if failure != nil {
		text := readable.Text(strings.Join(strings.Fields(strings.ReplaceAll(failure.Error(), "\n", "; ")), " "))
		request.Failure = strings.ToValidUTF8(text[:min(len(text), longestFailure)], "")
	}
	_, err := v1.NewBackendServiceClient(conn).ReportRenderer(ctx, request)
	if err == nil {
		r.sent, r.failed = time.Now(), failure != nil
	}
	return err
}
