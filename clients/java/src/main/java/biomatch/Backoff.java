package biomatch;

import io.grpc.Context;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** The times of one call: the deadline of each try, and the pauses between them. */
final class Backoff {
  private static final long FIRST_MS = 200;
  private static final long LONGEST_MS = 1000;

  private final long begun = System.nanoTime();
  private final Duration oneTry;
  private final Duration allTries;
  private long pauseMs = FIRST_MS;

  /** Begins a call. */
  Backoff(Duration oneTry, Duration allTries) {
    this.oneTry = oneTry;
    this.allTries = allTries;
  }

  Duration left() {
    return allTries.minusNanos(System.nanoTime() - begun);
  }

  boolean isOver() {
    return left().toMillis() <= 0;
  }

  boolean shortensTry() {
    return left().compareTo(oneTry) < 0;
  }

  Duration nextTry() {
    Duration left = left();
    return left.compareTo(oneTry) < 0 ? left : oneTry;
  }

  /** Returns the milliseconds until the next try, if there is one. */
  OptionalLong pause(BiomatchException error) {
    long ms = nextPause(TimeUnit.MILLISECONDS.convert(error.retryAfter()));
    if (!error.isRetryable() || ms >= left().toMillis() || Context.current().isCancelled()) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(ms);
  }

  /** Returns the milliseconds of the first pause or the asked one, but at most the time left. */
  long rest(Duration asked) {
    long ms = Math.max(FIRST_MS, TimeUnit.MILLISECONDS.convert(asked));
    return Math.max(0, Math.min(ms, left().toMillis() + 1));
  }

  private long nextPause(long askedMs) {
    long least = Math.max(pauseMs, askedMs);
    pauseMs = Math.min(2 * pauseMs, LONGEST_MS);
    // The jitter keeps a hall full of kiosks from coming back at the same moment.
    return (long) (least * ThreadLocalRandom.current().nextDouble(1, 1.5));
  }
}
