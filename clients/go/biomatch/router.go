package biomatch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	health "google.golang.org/grpc/health/grpc_health_v1"
)

const longestHealthCheck = time.Second

// router chooses an address for each gRPC service, because a node may serve some services and not others.
type router struct {
	returnAfter time.Duration
	mu          sync.Mutex
	choices     map[string]choice
}

type choice struct {
	address int // The index in Config.Addresses.
	made    time.Time
}

// choose returns the index of the first address that serves. If none does, it returns 0, and the call's own error
// then says what is wrong.
func (r *router) choose(ctx context.Context, service string, conns []*grpc.ClientConn) int {
	if len(conns) == 1 {
		return 0
	}
	if address, ok := r.recall(service); ok {
		return address
	}
	timeout := healthTimeout(ctx, len(conns))
	for address, conn := range conns {
		if serves(ctx, conn, service, timeout) {
			r.remember(service, address)
			return address
		}
	}
	if ctx.Err() == nil {
		r.remember(service, 0)
	}
	return 0
}

func (r *router) recall(service string) (int, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	chosen, ok := r.choices[service]
	return chosen.address, ok && (chosen.address == 0 || time.Since(chosen.made) < r.returnAfter)
}

func (r *router) remember(service string, address int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.choices[service] = choice{address, time.Now()}
}

// forget ends the choice of an address that has failed, unless another call has moved on already.
func (r *router) forget(service string, address int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.choices[service].address == address {
		delete(r.choices, service)
	}
}

// healthTimeout shares a short deadline among the addresses, so that a frozen one cannot use it up.
func healthTimeout(ctx context.Context, addresses int) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		if share := time.Until(deadline) / time.Duration(addresses); share < longestHealthCheck {
			return share
		}
	}
	return longestHealthCheck
}

func serves(ctx context.Context, conn *grpc.ClientConn, service string, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	answer, err := health.NewHealthClient(conn).Check(ctx, &health.HealthCheckRequest{Service: service})
	return err == nil && answer.Status == health.HealthCheckResponse_SERVING
}

// parseAddresses checks the addresses, and returns them without surrounding spaces.
func parseAddresses(texts []string) ([]string, error) {
	if len(texts) == 0 {
		return nil, errors.New(`the Config has no Addresses; name at least one, as in "localhost:8443"`)
	}
	addresses := make([]string, len(texts))
	for i, text := range texts {
		addresses[i] = strings.TrimSpace(text)
		host, port, err := net.SplitHostPort(addresses[i])
		if err == nil {
			_, err = strconv.ParseUint(port, 10, 16)
		}
		if err != nil || host == "" {
			return nil, fmt.Errorf(`the address %q is not one host and port, as in "localhost:8443"`, text)
		}
	}
	return addresses, nil
}
