package biomatch;

import io.grpc.Context;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Attempts with pauses between them. No thread waits meanwhile. */
abstract class Loop<R> {
  /** The common pool may be busy with the program's own work. */
  static final Executor THREADS = Executors.newCachedThreadPool(work -> {
    var thread = new Thread(work, "biomatch-repeat");
    thread.setDaemon(true);
    return thread;
  });

  private final Context context = Context.current();
  private final CompletableFuture<R> result = new CompletableFuture<>();

  abstract CompletableFuture<R> attempt();

  /**
   * Returns the milliseconds until the next attempt, or none if the answer is the result. Throws
   * the error that ends the loop. One of the arguments is null.
   */
  abstract OptionalLong pauseAfter(R answer, BiomatchException error);

  final CompletableFuture<R> run() {
    failWith(Tasks.begin(this::attempt).handle((answer, failure) -> {
      Throwable cause = Tasks.cause(failure);
      if (cause == null || cause instanceof BiomatchException) {
        pauseAfter(answer, (BiomatchException) cause)
            .ifPresentOrElse(this::runAfter, () -> result.complete(answer));
      } else {
        result.completeExceptionally(cause);
      }
      return null;
    }));
    return result;
  }

  /** A cancelled context ends the pause. gRPC then fails the next attempt without sending it. */
  private void runAfter(long ms) {
    var pause = new CompletableFuture<Void>().completeOnTimeout(null, ms, TimeUnit.MILLISECONDS);
    Context.CancellationListener wake = cancelled -> pause.complete(null);
    context.addListener(wake, Runnable::run);
    failWith(pause.thenRunAsync(() -> {
      context.removeListener(wake);
      context.run(this::run);
    }, THREADS));
  }

  private void failWith(CompletableFuture<?> step) {
    step.exceptionally(failure -> {
      result.completeExceptionally(failure);
      return null;
    });
  }
}
