// Package biomatch is the client of biomatchd, the face-matching service.
//
// Every RPC is a method of [Client], which adds deadlines, request ids, repeats, fail-over and the renewal of
// certificates. An error means that nothing was decided: never treat it as NO_MATCH.
package biomatch

import (
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"
)

// Config has the settings of a client. Addresses and Keys are required.
type Config struct {
	// Addresses are "host:port", the nearest first.
	Addresses []string
	// Keys are made by [PEM] or [PKCS12].
	Keys Keys
	// OneTry is the deadline of one try. The default is 5 s.
	OneTry time.Duration
	// AllTries limits a call with all its tries, and the silence of a stream that owes a response. The default is 15 s.
	// A context's deadline can shorten a call, but not lengthen it.
	AllTries time.Duration
	// ReturnAfter is how long a later address is used before the earlier ones are asked again. The default is 10 s.
	ReturnAfter time.Duration
	// DialOptions are added to those of the client, for instance to trace calls or to dial through a proxy.
	DialOptions []grpc.DialOption
}

// Client calls one service at one or more addresses. It is safe for concurrent use: make one for the process.
// It never changes a request of its caller.
type Client struct {
	oneTry, allTries time.Duration
	pool             *pool
	router           router
	position         position
}

// New checks the settings and reads the keys. The client connects at its first call.
func New(config Config) (*Client, error) {
	if err := config.complete(); err != nil {
		return nil, fmt.Errorf("biomatch: %w", err)
	}
	pool, err := newPool(config)
	if err != nil {
		return nil, fmt.Errorf("biomatch: %w", err)
	}
	return &Client{
		oneTry:   config.OneTry,
		allTries: config.AllTries,
		pool:     pool,
		router:   router{pool: pool, returnAfter: config.ReturnAfter, choices: map[string]choice{}},
	}, nil
}

// Close closes the connections. Running and later calls and streams return [ErrClosed].
func (c *Client) Close() error {
	c.pool.close()
	return nil
}

// complete checks the settings and fills in the defaults.
func (c *Config) complete() (err error) {
	if c.Keys.parse == nil {
		return errors.New("the Config has no Keys; make them with biomatch.PEM or biomatch.PKCS12")
	}
	for _, setting := range []struct {
		name   string
		value  *time.Duration
		preset time.Duration
	}{
		{"OneTry", &c.OneTry, 5 * time.Second},
		{"AllTries", &c.AllTries, 15 * time.Second},
		{"ReturnAfter", &c.ReturnAfter, 10 * time.Second},
	} {
		if *setting.value == 0 {
			*setting.value = setting.preset
		}
		if *setting.value < time.Millisecond {
			return fmt.Errorf("%s is %v, less than 1ms; write it as in 5*time.Second", setting.name, *setting.value)
		}
	}
	c.Addresses, err = parseAddresses(c.Addresses)
	return err
}
