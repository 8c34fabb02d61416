package biomatch

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/url"
	"reflect"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
)

const largestResponse = 256 << 20

// replacedAt is the age at which a connection without an answer is replaced. A slow handshake gets time to finish.
var replacedAt = map[codes.Code]time.Duration{
	codes.Unavailable:      200 * time.Millisecond,
	codes.DeadlineExceeded: 4 * time.Second,
}

// link is a connection to one address. A failed one would recover too late, because gRPC and TCP pause ever longer.
type link struct {
	conn      *grpc.ClientConn
	pair      *tls.Certificate
	isRefused bool
	firstUsed time.Time
	lifetime  time.Duration // It is 0, which means no limit, while the address answers.
}

func (l *link) close() {
	_ = l.conn.Close() // It fails only if the connection is closed already.
}

// pool replaces connections when they fail or the keys are renewed, and closes former ones after their last call.
type pool struct {
	config   Config
	mu       sync.Mutex
	contents [][]byte // The files of the keys as they were read last, whether valid or not.
	cas      *x509.CertPool
	newest   *tls.Certificate
	accepted *tls.Certificate // The last pair that worked.
	current  []*link          // It has a link for each address, and is nil once the pool is closed.
	users    map[*link]int    // The running calls of every open link, and one more while the link is current.
}

func newPool(config Config) (*pool, error) {
	p := &pool{config: config, current: make([]*link, len(config.Addresses)), users: map[*link]int{}}
	err := p.renew()
	if err != nil {
		p.close()
	}
	p.accepted = p.newest
	return p, err
}

// use runs a try, a stream or a health check on the newest connection to an address.
func (p *pool) use(address int, run func(*grpc.ClientConn) error) (err error) {
	used, err := p.acquire(address)
	if err != nil {
		return err
	}
	defer func() { p.release(used, err) }()
	return run(used.conn)
}

func (p *pool) acquire(address int) (*link, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.refresh(address); err != nil {
		return nil, err
	}
	return p.hold(address), nil
}

func (p *pool) refresh(address int) error {
	if p.current == nil {
		return ErrClosed
	}
	_ = p.renew() // While a renewal is half done, the former keys stay in use.
	switch former := p.current[address]; {
	case former.isRefused && former.pair != p.accepted:
		return p.connect(address, p.accepted)
	case former.lifetime > 0 && time.Since(former.firstUsed) >= former.lifetime:
		return p.connect(address, former.pair)
	}
	return nil
}

func (p *pool) hold(address int) *link {
	used := p.current[address]
	if used.firstUsed.IsZero() {
		used.firstUsed = time.Now()
	}
	p.users[used]++
	return used
}

// acquireTrial returns the address's link if no service has accepted its pair yet, or else nil.
// A refused pair gets further trials. Errors are left to the try that follows.
func (p *pool) acquireTrial(address int, returnAfter time.Duration) *link {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		return nil
	}
	former := p.current[address]
	isDue := former.isRefused || !former.firstUsed.IsZero() && time.Since(former.firstUsed) >= returnAfter
	if former.pair != p.newest && isDue && p.connect(address, p.newest) != nil {
		return nil
	}
	if p.refresh(address) != nil || p.current[address].pair != p.newest || p.newest == p.accepted {
		return nil
	}
	return p.hold(address)
}

func (p *pool) accept(tried *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if tried.pair == p.newest {
		p.accepted = tried.pair
	}
}

func (p *pool) release(used *link, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	used.lifetime = 0
	var failure *Error
	if errors.As(err, &failure) && failure.Reason == "" {
		used.lifetime = replacedAt[failure.Code]
	}
	if failure != nil && (failure.Reason == ReasonPeerIdentity || failure.Reason == "" && failure.Code == codes.Unavailable) {
		used.isRefused = true
	}
	p.drop(used)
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

// renew replaces all connections if the files have changed. It compares their contents, since a copy may keep a file's time.
func (p *pool) renew() error {
	contents, err := p.config.Keys.read()
	if err != nil || reflect.DeepEqual(contents, p.contents) || p.cas != nil && isCut(contents[0]) {
		return err
	}
	p.contents = contents
	cas, pair, err := p.config.Keys.load(contents)
	if err != nil {
		return err
	}
	p.cas, p.newest = cas, pair
	for address := range p.current {
		if err := p.connect(address, pair); err != nil {
			return err
		}
	}
	return nil
}

func (p *pool) connect(address int, pair *tls.Certificate) error {
	conn, err := dial(p.config, address, credentials.NewTLS(tlsConfig(p.cas, pair)))
	if err != nil {
		return err
	}
	if former := p.current[address]; former != nil {
		p.drop(former)
	}
	next := &link{conn: conn, pair: pair}
	p.current[address], p.users[next] = next, 1
	return nil
}

func (p *pool) drop(used *link) {
	if p.users[used]--; p.users[used] == 0 {
		delete(p.users, used)
		go used.close() // Closing may wait for a frozen peer.
	}
}

func dial(config Config, address int, keys credentials.TransportCredentials) (*grpc.ClientConn, error) {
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
	// With passthrough, each reconnection looks up the host's name again.
	return grpc.NewClient("passthrough:///"+url.PathEscape(config.Addresses[address]), options...)
}
