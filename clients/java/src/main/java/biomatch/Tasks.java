package biomatch;

import io.grpc.Context;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/**
 * The running calls of a client. All steps of a call run in a gRPC context of its own. Cancelling
 * that context ends the current step, whether it is a health check, a try or a pause.
 */
final class Tasks {
  private final Set<CompletableFuture<?>> running = ConcurrentHashMap.newKeySet();

  /** Starts the work. It is cancelled if anybody else completes the returned future. */
  <R> CompletableFuture<R> start(Supplier<CompletableFuture<R>> work) {
    Context callers = Context.current();
    var own = callers.withCancellation();
    var result = new CompletableFuture<R>();
    running.add(result);
    result.whenComplete((answer, failure) -> {
      running.remove(result);
      own.close();
    });
    // A dependent stage may make the next call, which must not inherit the context that ends here.
    own.run(() -> begin(work).whenComplete((answer, failure) -> callers.run(() -> {
      if (failure == null) {
        result.complete(answer);
      } else {
        result.completeExceptionally(cause(failure));
      }
    })));
    return result;
  }

  void close() {
    running.forEach(call -> call.completeExceptionally(Channels.closedError()));
  }

  /** Returns the future of the work, which also has any exception that the work throws at once. */
  static <R> CompletableFuture<R> begin(Supplier<CompletableFuture<R>> work) {
    return CompletableFuture.completedFuture(work).thenCompose(Supplier::get);
  }

  /** Returns a stage's failure without its wrapper, or null for null. */
  static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  /** Blocks until a call has ended. An interrupt cancels the call. */
  static <R> R await(CompletableFuture<R> call) {
    try {
      return call.get();
    } catch (InterruptedException e) {
      call.cancel(false);
      throw BiomatchException.interrupted(e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error fatal) {
        throw fatal;
      }
      if (e.getCause() instanceof BiomatchException error) {
        error.fillInStackTrace(); // The caller's stack says more than that of gRPC's thread.
      }
      throw (RuntimeException) e.getCause();
    }
  }
}
