package biomatch

import (
	"net/url"
	"reflect"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
)

const largestResponse = 32 << 20

// generation has a connection to each address, all made with the same keys.
type generation struct {
	conns []*grpc.ClientConn
}

func (g *generation) close() {
	for _, conn := range g.conns {
		_ = conn.Close() // It fails only if the connection is closed already.
	}
}

// pool makes new connections when the keys are renewed, and closes former ones when their last call has ended.
type pool struct {
	config   Config
	mu       sync.Mutex
	contents [][]byte            // The files of the keys as they were read last, whether valid or not.
	current  *generation         // It is nil once the pool is closed.
	users    map[*generation]int // The running calls of every open generation.
}

func newPool(config Config) (*pool, error) {
	p := &pool{config: config, users: map[*generation]int{}}
	return p, p.renew()
}

// acquire returns the newest connections. They stay open until release.
func (p *pool) acquire() (*generation, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		return nil, ErrClosed
	}
	_ = p.renew() // While a renewal is half done, the former keys stay in use.
	p.users[p.current]++
	return p.current, nil
}

func (p *pool) release(used *generation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users[used]--
	p.closeUnused()
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = nil
	for open := range p.users {
		open.close()
	}
}

func (p *pool) isClosed() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current == nil
}

// renew starts a generation if the files have changed. It compares their contents, since a copy may keep a file's time.
func (p *pool) renew() error {
	contents, err := p.config.Keys.read()
	if err != nil || reflect.DeepEqual(contents, p.contents) {
		return err
	}
	p.contents = contents
	settings, err := p.config.Keys.tlsConfig(contents)
	if err != nil {
		return err
	}
	next, err := dial(p.config, credentials.NewTLS(settings))
	if err != nil {
		return err
	}
	p.current, p.users[next] = next, 0
	p.closeUnused()
	return nil
}

func (p *pool) closeUnused() {
	for open, users := range p.users {
		if users == 0 && open != p.current {
			delete(p.users, open)
			go open.close() // Closing may wait for a frozen peer.
		}
	}
}

func dial(config Config, keys credentials.TransportCredentials) (*generation, error) {
	reconnect := backoff.DefaultConfig
	reconnect.BaseDelay, reconnect.MaxDelay = 200*time.Millisecond, 2*time.Second
	options := append([]grpc.DialOption{
		grpc.WithTransportCredentials(keys),
		grpc.WithDisableRetry(), // gRPC's own retries know nothing of reasons.
		grpc.WithNoProxy(),      // An office's https_proxy is meant for the web.
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(largestResponse)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnect, MinConnectTimeout: 20 * time.Second}),
		// An idle connection stays open, and pings find a dead one before the next traveller does.
		grpc.WithIdleTimeout(0),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{
			Time: 20 * time.Second, Timeout: 5 * time.Second, PermitWithoutStream: true,
		}),
	}, config.DialOptions...)
	next := new(generation)
	for _, address := range config.Addresses {
		// With passthrough, each reconnection looks up the host's name again.
		conn, err := grpc.NewClient("passthrough:///"+url.PathEscape(address), options...)
		if err != nil {
			next.close()
			return nil, err
		}
		next.conns = append(next.conns, conn)
	}
	return next, nil
}
