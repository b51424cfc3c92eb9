package fakemember

import (
	"context"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"roster/client"
	"roster/internal/slice"
)

// Member answers every call with the response that was set for it.
type Member struct {
	// Address is the address that it listens on.
	Address string

	mu        sync.Mutex
	responses map[string][]answer
	calls     []Call
	hangs     map[string]bool
	members   []string
}

// Call is one received request.
type Call struct {
	Method  string
	Request proto.Message
}

type answer struct {
	response proto.Message
	err      error
}

// Start runs a member on a loopback port until the test ends.
func Start(t testing.TB) *Member {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m := &Member{Address: listener.Addr().String(), responses: map[string][]answer{}, hangs: map[string]bool{}}
	server := grpc.NewServer(grpc.UnknownServiceHandler(m.handle))
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener)
	}()
	t.Cleanup(func() {
		server.Stop()
		<-done
	})
	return m
}

// Answer sets the responses of a method such as GetStatus. Each call gets the
// next one, and the last one is repeated.
func (m *Member) Answer(method string, responses ...proto.Message) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.responses[method] = nil
	for _, response := range responses {
		m.responses[method] = append(m.responses[method], answer{response: response})
	}
}

// Add adds a response to those of a method.
func (m *Member) Add(method string, response proto.Message) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.responses[method] = append(m.responses[method], answer{response: response})
}

// Refuse makes a method fail. If responses are added later, only the first call
// fails.
func (m *Member) Refuse(method string, code codes.Code, reason, message string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.responses[method] = []answer{{err: refusal(code, reason, message)}}
}

func refusal(code codes.Code, reason, message string) error {
	s := status.New(code, message)
	if reason == "" {
		return s.Err()
	}
	detailed, err := s.WithDetails(&errdetails.ErrorInfo{Reason: reason, Domain: client.Domain})
	if err != nil {
		panic(err)
	}
	return detailed.Err()
}

// Hang makes a method never answer.
func (m *Member) Hang(method string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hangs[method] = true
}

// NameMembers makes each later answer name these addresses as those of all members.
func (m *Member) NameMembers(addresses ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.members = addresses
}

func (m *Member) header() metadata.MD {
	m.mu.Lock()
	defer m.mu.Unlock()
	header := metadata.Pairs(client.TimeHeader, strconv.FormatInt(Began.UnixMilli(), 10), client.ClusterHeader, ClusterName)
	if len(m.members) > 0 {
		header.Set(client.MembersHeader, strings.Join(m.members, ","))
	}
	return header
}

// Calls returns the received requests of a method.
func (m *Member) Calls(method string) []Call {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slice.Filter(m.calls, func(call Call) bool { return call.Method == method })
}

// AllCalls returns the methods of all received requests in order.
func (m *Member) AllCalls() (methods []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slice.Map(m.calls, func(call Call) string { return call.Method })
}

func (m *Member) next(ctx context.Context, method string, request proto.Message) (proto.Message, error) {
	m.mu.Lock()
	m.calls = append(m.calls, Call{Method: method, Request: request})
	hang := m.hangs[method]
	answers := m.responses[method]
	if len(answers) > 1 {
		m.responses[method] = answers[1:]
	}
	m.mu.Unlock()
	if hang {
		<-ctx.Done()
		return nil, status.FromContextError(ctx.Err()).Err()
	}
	if len(answers) == 0 {
		return nil, status.Errorf(codes.Unimplemented, "the test set no answer for %s", method)
	}
	return answers[0].response, answers[0].err
}

// handle answers a call of any method. Each call gets the next response. A watch then
// fails, except that the stream with the last response stays open.
func (m *Member) handle(_ any, stream grpc.ServerStream) error {
	full, _ := grpc.MethodFromServerStream(stream)
	method := path.Base(full)
	request, err := messageOf(method + "Request")
	if err != nil {
		return err
	}
	if err := stream.RecvMsg(request); err != nil {
		return err
	}
	_ = stream.SetHeader(m.header())
	if method == "SaveSnapshot" {
		return m.pieces(stream, method, request)
	}
	m.mu.Lock()
	last := len(m.responses[method]) <= 1
	m.mu.Unlock()
	response, err := m.next(stream.Context(), method, request)
	if err != nil {
		return err
	}
	if err := stream.SendMsg(response); err != nil || !strings.HasPrefix(method, "Watch") {
		return err
	}
	if !last {
		return status.Error(codes.Unavailable, "the test breaks the stream")
	}
	<-stream.Context().Done()
	return nil
}

// pieces sends all responses of a method in one stream. It ends with an error
// if one of them is a refusal. Each call gets the same responses.
func (m *Member) pieces(stream grpc.ServerStream, method string, request proto.Message) error {
	m.mu.Lock()
	m.calls = append(m.calls, Call{Method: method, Request: request})
	answers := slices.Clone(m.responses[method])
	m.mu.Unlock()
	for _, answer := range answers {
		if answer.err != nil {
			return answer.err
		}
		if err := stream.SendMsg(answer.response); err != nil {
			return err
		}
	}
	return nil
}
