package biomatch;

import io.grpc.Context;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** The times of one call: the deadline of each try, and the pauses between them. */
final class Backoff {
  private static final long FIRST_MS = 200;
  private static final long LONGEST_MS = 5000;

  private final long begun = System.nanoTime();
  private final Duration oneTry;
  private final Duration allTries;
  private boolean elsewhere;
  private long pauseMs = FIRST_MS;

  /** Begins a call. If it can go elsewhere, one repeat has no pause. */
  Backoff(Duration oneTry, Duration allTries, boolean elsewhere) {
    this.oneTry = oneTry;
    this.allTries = allTries;
    this.elsewhere = elsewhere;
  }

  Duration left() {
    return allTries.minusNanos(System.nanoTime() - begun);
  }

  Duration nextTry() {
    Duration left = left();
    return left.compareTo(oneTry) < 0 ? left : oneTry;
  }

  /** Waits for the next try. Returns false at once if there is none. */
  boolean pause(BiomatchException error) {
    long ms = nextPause(TimeUnit.MILLISECONDS.convert(error.retryAfter()));
    if (!error.isRetryable() || ms >= left().toMillis() || Context.current().isCancelled()) {
      return false;
    }
    sleep(ms);
    return true;
  }

  /** Waits for the first pause, or as long as asked. Returns false if the time ends meanwhile. */
  boolean rest(Duration asked) {
    long ms = Math.max(FIRST_MS, TimeUnit.MILLISECONDS.convert(asked));
    sleep(Math.max(0, Math.min(ms, left().toMillis() + 1)));
    return left().toMillis() > 0;
  }

  private static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      throw BiomatchException.interrupted(e);
    }
  }

  private long nextPause(long askedMs) {
    if (elsewhere && askedMs == 0) {
      elsewhere = false;
      return 0;
    }
    long least = Math.max(pauseMs, askedMs);
    pauseMs = Math.min(2 * pauseMs, LONGEST_MS);
    // The jitter keeps a hall full of kiosks from coming back at the same moment.
    return (long) (least * ThreadLocalRandom.current().nextDouble(1, 1.5));
  }
}
