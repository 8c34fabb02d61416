package biomatch;

import io.grpc.Status;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Repeats a request until it is answered, cannot be answered, or the time is over. */
final class Repeats<R> extends Loop<R> {
  private final Backoff backoff;
  private final Position position;
  private final Supplier<CompletableFuture<R>> ask;
  private BiomatchException notConnected;

  Repeats(Backoff backoff, Position position, Supplier<CompletableFuture<R>> ask) {
    this.backoff = backoff;
    this.position = position;
    this.ask = ask;
  }

  @Override
  CompletableFuture<R> attempt() {
    return ask.get();
  }

  @Override
  OptionalLong pauseAfter(R answer, BiomatchException error) {
    if (error == null) {
      return OptionalLong.empty();
    }
    OptionalLong pause = backoff.pause(error);
    if (pause.isEmpty()) {
      position.failed(error);
      // The last try may be too short to learn again why no connection can be made.
      boolean timedOut = error.code() == Status.Code.DEADLINE_EXCEEDED;
      throw timedOut && notConnected != null ? notConnected : error;
    }
    notConnected = error.getCause() instanceof IOException ? error : null;
    return pause;
  }
}
