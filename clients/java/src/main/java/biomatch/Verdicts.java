package biomatch;

import biomatch.v1.CaseServiceOuterClass.AwaitCaseResponse;
import biomatch.v1.CaseServiceOuterClass.CaseState;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.function.Supplier;

/** Asks about a case until it has ended, or the time is over. */
final class Verdicts {
  private Verdicts() {}

  static AwaitCaseResponse await(Backoff times, Supplier<AwaitCaseResponse> ask) {
    BiomatchException failure;
    do {
      try {
        var answer = ask.get();
        if (answer.getState() != CaseState.CASE_STATE_OPEN
            && answer.getState() != CaseState.CASE_STATE_CLAIMED) {
          return answer;
        }
        failure = null;
      } catch (BiomatchException error) {
        if (!error.isRetryable() || Context.current().isCancelled()) {
          throw error;
        }
        failure = error;
      }
    } while (times.rest(failure == null ? Duration.ZERO : failure.retryAfter()));
    String last = failure == null ? "the case has no verdict yet" : failure.getMessage();
    throw BiomatchException.of(Status.DEADLINE_EXCEEDED.withDescription(last), new Metadata());
  }
}
