package render

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

const (
	// ReportEvery is the pause between two reports with the same result.
	ReportEvery = time.Minute
	// longestFailure is the size of the longest text that members store, in bytes.
	longestFailure = 512
)

// Reporter tells the members whether a balancer runs the current file, and which servers it cannot use.
type Reporter struct {
	// Name is the balancer's name. Without one, nothing is reported.
	Name string

	sent   time.Time
	failed bool
	plain  bool
	// unusable has the services and nodes of the last report. Another error alone is not news.
	unusable []string
}

// Report sends the result of one rendering, if it is news or a report is due.
func (r *Reporter) Report(ctx context.Context, conn grpc.ClientConnInterface, file File, failure error, unusable []*v1.UnusableServers) error {
	failed, names := failure != nil, namesOf(unusable)
	plain := slices.ContainsFunc(file.Notes, func(n Note) bool { return n.Kind == PlainToNodes })
	isNews := failed != r.failed || plain != r.plain || !slices.Equal(names, r.unusable)
	isDue := isNews || time.Since(r.sent) >= ReportEvery
	if r.Name == "" || !isDue {
		return nil
	}
	request := &v1.ReportRendererRequest{Name: r.Name, Unusable: unusable, PlainToNodes: plain}
	if failed {
		request.Failure = oneLine(failure.Error())
	}
	_, err := v1.NewBackendServiceClient(conn).ReportRenderer(ctx, request)
	if err == nil {
		r.sent, r.failed, r.plain, r.unusable = time.Now(), failed, plain, names
	}
	return err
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
	text = strings.Join(strings.Fields(strings.ReplaceAll(text, "\n", "; ")), " ")
	return diagnosis.OneLine(text, longestFailure)
}
