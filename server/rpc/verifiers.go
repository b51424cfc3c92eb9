package rpc

import (
	"context"

	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
)

// verifyServer implements VerifyService.
type verifyServer struct {
	v1.UnimplementedVerifyServiceServer
	Member
}

// ListVerifiers implements VerifyService.
func (s *verifyServer) ListVerifiers(ctx context.Context, r *v1.ListVerifiersRequest) (*v1.ListVerifiersResponse, error) {
	state, err := s.read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	verifiers, next, err := pageOf(state.Verifiers(), (*v1.Verifier).GetName, r)
	return &v1.ListVerifiersResponse{Verifiers: verifiers, Index: state.Index(), NextPageToken: next}, err
}

// ReportVerifier implements VerifyService.
func (s *verifyServer) ReportVerifier(ctx context.Context, r *v1.ReportVerifierRequest) (*v1.ReportVerifierResponse, error) {
	state := s.Machine.State()
	command := &storev1.ReportVerifier{
		Name: r.GetName(), Round: r.GetRound(), Age: r.GetAge(), Interval: r.GetInterval(), Mailboxes: review.Mailboxes(state, r),
	}
	state.DropNewerFields(command)
	for _, result := range r.GetRound().GetResults() {
		result.User = "" // the log must not keep it
	}
	result, err := s.Leader.writeOnce(ctx, command)
	if err != nil {
		return nil, err
	}
	return &v1.ReportVerifierResponse{Index: result.GetIndex(), Awaited: review.In(s.Machine.State()).AwaitsRound()}, nil
}

// ForgetVerifier implements VerifyService.
func (s *verifyServer) ForgetVerifier(ctx context.Context, r *v1.ForgetVerifierRequest) (*v1.ForgetVerifierResponse, error) {
	result, err := s.Leader.write(ctx, r.GetRequestId(), &storev1.ForgetVerifier{Name: r.GetName()})
	if err != nil {
		return nil, err
	}
	return &v1.ForgetVerifierResponse{Index: result.GetIndex()}, nil
}
