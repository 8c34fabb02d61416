package biomatch;

import biomatch.v1.CaseServiceOuterClass.AwaitCaseResponse;
import biomatch.v1.CaseServiceOuterClass.CaseState;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Asks about a case until it has ended, or the time is over. */
final class Verdicts extends Loop<AwaitCaseResponse> {
  private static final String UNDECIDED = "the case has no verdict yet";

  private final Backoff times;
  private final Supplier<CompletableFuture<AwaitCaseResponse>> ask;
  private String last = UNDECIDED;
  private boolean over;

  Verdicts(Backoff times, Supplier<CompletableFuture<AwaitCaseResponse>> ask) {
    this.times = times;
    this.ask = ask;
  }

  @Override
  CompletableFuture<AwaitCaseResponse> attempt() {
    over = times.left().toMillis() <= 0;
    if (over) {
      throw BiomatchException.of(Status.DEADLINE_EXCEEDED.withDescription(last), new Metadata());
    }
    return ask.get();
  }

  @Override
  OptionalLong pauseAfter(AwaitCaseResponse answer, BiomatchException error) {
    if (error == null) {
      last = UNDECIDED;
      boolean waits = answer.getState() == CaseState.CASE_STATE_OPEN
          || answer.getState() == CaseState.CASE_STATE_CLAIMED;
      return waits ? OptionalLong.of(times.rest(Duration.ZERO)) : OptionalLong.empty();
    }
    if (over || !error.isRetryable() || Context.current().isCancelled()) {
      throw error;
    }
    last = error.getMessage();
    return OptionalLong.of(times.rest(error.retryAfter()));
  }
}
