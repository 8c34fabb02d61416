package biomatch;

import io.grpc.Status;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Repeats a request until it is answered, cannot be answered, or the time is over. */
final class Repeats<R> extends Loop<R> {
  interface Try<R> {
    CompletableFuture<R> at(String address, boolean isFirst);
  }

  private final Backoff backoff;
  private final Position position;
  private final Supplier<CompletableFuture<String>> choose;
  private final Try<R> ask;
  private final Set<String> triedSincePause = new HashSet<>();
  private String address;
  private BiomatchException last;

  Repeats(
      Backoff backoff, Position position, Supplier<CompletableFuture<String>> choose, Try<R> ask) {
    this.backoff = backoff;
    this.position = position;
    this.choose = choose;
    this.ask = ask;
  }

  /** Makes one try. If it fails, the next address is chosen at once: the pause depends on it. */
  @Override
  CompletableFuture<R> attempt() {
    if (address == null) {
      return chooseAnd(this::attempt);
    }
    boolean isShort = backoff.shortensTry();
    var answer = ask.at(address, last == null);
    return answer.exceptionallyCompose(failure -> {
      if (!(Tasks.cause(failure) instanceof BiomatchException e && Failover.endsChoice(e))) {
        return answer;
      }
      if (last == null || replacesLast(e, isShort)) {
        last = e;
      }
      triedSincePause.add(address);
      return backoff.isOver() ? answer : chooseAnd(() -> answer);
    });
  }

  @Override
  OptionalLong pauseAfter(R answer, BiomatchException error) {
    if (error == null) {
      return OptionalLong.empty();
    }
    if (last == null || !Failover.endsChoice(error)) {
      throw error;
    }
    if (!triedSincePause.contains(address) && !backoff.isOver()) {
      return OptionalLong.of(0);
    }
    OptionalLong pause = backoff.pause(last);
    if (pause.isEmpty()) {
      position.failed(last);
      throw last;
    }
    triedSincePause.clear();
    return pause;
  }

  private CompletableFuture<R> chooseAnd(Supplier<CompletableFuture<R>> next) {
    return choose.get().thenCompose(chosen -> {
      address = chosen;
      return next.get();
    });
  }

  private boolean replacesLast(BiomatchException error, boolean isShort) {
    if (error.code() == Status.Code.DEADLINE_EXCEEDED) {
      // The last try may be too short to get the real error again.
      return isShort
          ? !last.isRetryable()
          : last.code() != Status.Code.UNAVAILABLE || !last.reasonName().isEmpty();
    }
    return error.isRetryable() || triedSincePause.isEmpty();
  }
}
