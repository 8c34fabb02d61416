package biomatch

import (
	"context"
	"errors"
	"strconv"
	"sync"

	"google.golang.org/grpc/metadata"
)

// position is the newest change that an answer may have shown. Another node answers only once it has that change.
type position struct {
	mu   sync.Mutex
	seen uint64
}

// attach adds the position to the headers of a call.
func (p *position) attach(ctx context.Context) context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	return metadata.AppendToOutgoingContext(ctx, "biomatch-at-least", strconv.FormatUint(p.seen, 10))
}

// advance keeps the position of a trailer if it is newer.
func (p *position) advance(trailer metadata.MD) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, text := range trailer.Get("biomatch-position") {
		if seen, err := strconv.ParseUint(text, 10, 64); err == nil && seen > p.seen {
			p.seen = seen
		}
	}
}

// resetAfter forgets a position that no node has reached: the service may have been restored from before it.
func (p *position) resetAfter(err error) {
	if errors.Is(err, ReasonPositionNotReached) {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.seen = 0
	}
}
