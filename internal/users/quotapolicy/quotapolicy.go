// Package quotapolicy is a policy service for Postfix. It passes each request to the quota-status of
// the recipient's node, and returns that answer unchanged.
//
// The package must not know how owners are chosen. It only guesses the node: the guard of each other
// node refuses the user. It holds no state. Begin reading at [Service.Serve].
package quotapolicy

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"roster/proto/pause"
)

const (
	// refusal is the answer of quota-status after a failed lookup, as for the user of another node.
	refusal = "action=DEFER_IF_PERMIT Temporary internal error\n\n"
	// noRoutes is the answer before the agent has written its file.
	noRoutes = "action=DEFER_IF_PERMIT The nodes of the users are not known yet\n\n"

	// aloneFor is short, so that a hung node does not delay unknown names, such as those of Postfix's check.
	aloneFor = time.Second
	// connectWithin limits how long a lost node delays a sender.
	connectWithin = 2 * time.Second
	// moveTakes is how long after a new route its node may still refuse the group.
	moveTakes = 30 * time.Second
	// maxMessage limits a request or an answer, in bytes.
	maxMessage = 64 << 10
)

var errTooLong = errors.New("the input is not in Postfix's policy protocol; fix: end each request with an empty line")

// Service answers for one node.
type Service struct {
	// Dir is the folder with RoutesFile.
	Dir string
	// Within limits the time for one request.
	Within time.Duration
}

// Serve answers Postfix's requests until in ends.
func (s Service) Serve(ctx context.Context, in io.Reader, out io.Writer) error {
	lines := bufio.NewScanner(in)
	for {
		request, err := readMessage(lines)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if _, err := io.WriteString(out, s.answer(ctx, request)); err != nil {
			return err
		}
	}
}

// answer returns the answer of the user's node. While users move, it waits as a login does.
func (s Service) answer(ctx context.Context, request string) string {
	ctx, cancel := context.WithTimeout(ctx, s.Within)
	defer cancel()
	for {
		routes, changed, err := readRoutes(s.Dir)
		if err != nil {
			return noRoutes
		}
		likely, others := routes.nodesFor(recipientOf(request))
		answer := askAll(ctx, request, likely, others)
		mayMove := answer == refusal && time.Since(changed) < moveTakes
		if !mayMove || !pause.For(ctx, time.Second) {
			return answer
		}
	}
}

func recipientOf(request string) string {
	_, rest, _ := strings.Cut("\n"+request, "\nrecipient=")
	recipient, _, _ := strings.Cut(rest, "\n")
	return recipient
}

// askAll returns the first answer that is not the refusal, or else the refusal. It asks the others
// once the likely node has refused, or is slow.
func askAll(ctx context.Context, request, likely string, others []string) string {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	alone, endAlone := context.WithTimeout(ctx, aloneFor)
	defer endAlone()
	answers := make(chan string)
	go func() { answers <- ask(ctx, likely, request) }()
	for _, address := range others {
		go func() {
			<-alone.Done()
			answers <- ask(ctx, address, request)
		}()
	}
	first := refusal
	for range 1 + len(others) {
		if answer := <-answers; first == refusal && answer != refusal {
			first = answer
			cancel()
		}
		endAlone()
	}
	return first
}

// ask returns the answer of one node, or the refusal. Each request has its own connection, because
// an open one holds a move of that node's users.
func ask(ctx context.Context, address, request string) string {
	dialer := net.Dialer{Timeout: connectWithin}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return refusal
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_, _ = io.WriteString(conn, request) // after an error, reading fails too
	answer, err := readMessage(bufio.NewScanner(conn))
	if err != nil || !strings.HasPrefix(answer, "action=") {
		return refusal
	}
	return answer
}

// readMessage returns a request or an answer, with the empty line at its end.
func readMessage(lines *bufio.Scanner) (string, error) {
	var text strings.Builder
	for lines.Scan() {
		text.WriteString(lines.Text() + "\n")
		if text.Len() > maxMessage {
			return "", errTooLong
		}
		if lines.Text() == "" {
			return text.String(), nil
		}
	}
	if lines.Err() != nil {
		return "", lines.Err()
	}
	return "", io.EOF
}
