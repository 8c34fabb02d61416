package biomatch;

import biomatch.v1.CaseServiceOuterClass.AwaitCaseResponse;
import biomatch.v1.CaseServiceOuterClass.CaseState;
import biomatch.v1.CaseServiceOuterClass.WriteState;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Asks about a case, and the further cases of its write, until they end or the time is over. */
final class Verdicts extends Loop<AwaitCaseResponse> {
  private static final String UNDECIDED = "the case has no verdict yet";

  private final Backoff times;
  private final Function<String, CompletableFuture<AwaitCaseResponse>> ask;
  private String caseId;
  private AwaitCaseResponse verdict;
  private String last = UNDECIDED;
  private boolean over;

  Verdicts(Backoff times, String caseId,
      Function<String, CompletableFuture<AwaitCaseResponse>> ask) {
    this.times = times;
    this.caseId = caseId;
    this.ask = ask;
  }

  /** Returns the verdict of the first case, with the write and the next step of the last case. */
  CompletableFuture<AwaitCaseResponse> follow() {
    return run().thenApply(answer -> verdict);
  }

  private OptionalLong pauseAfterEnd(AwaitCaseResponse answer) {
    if (verdict == null) {
      verdict = answer;
    } else {
      var merged = verdict.toBuilder().clearNext();
      if (answer.hasNext()) {
        merged.setNext(answer.getNext());
      }
      verdict = (answer.hasWrite() ? merged.setWrite(answer.getWrite()) : merged).build();
    }
    caseId = answer.getWrite().getNextCaseId();
    boolean goesOn = answer.getWrite().getState() == WriteState.WRITE_STATE_REFERRED;
    return goesOn ? OptionalLong.of(0) : OptionalLong.empty();
  }

  @Override
  CompletableFuture<AwaitCaseResponse> attempt() {
    over = times.isOver();
    if (over) {
      throw BiomatchException.of(Status.DEADLINE_EXCEEDED.withDescription(last), new Metadata());
    }
    return ask.apply(caseId);
  }

  @Override
  OptionalLong pauseAfter(AwaitCaseResponse answer, BiomatchException error) {
    if (error == null) {
      last = UNDECIDED;
      boolean waits = answer.getState() == CaseState.CASE_STATE_OPEN
          || answer.getState() == CaseState.CASE_STATE_CLAIMED;
      return waits ? OptionalLong.of(times.rest(Duration.ZERO)) : pauseAfterEnd(answer);
    }
    if (over || !error.isRetryable() || Context.current().isCancelled()) {
      throw error;
    }
    if (UNDECIDED.equals(last) || error.code() != Status.Code.DEADLINE_EXCEEDED) {
      last = error.getMessage();
    }
    return OptionalLong.of(times.rest(error.retryAfter()));
  }
}
