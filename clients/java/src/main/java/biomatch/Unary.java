package biomatch;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** One try of a call. The current context cancels it. */
final class Unary<R> extends ClientCall.Listener<R> {
  private static final Status NOT_ONE =
      Status.INTERNAL.withDescription("a call needs exactly one response");

  private final Context context = Context.current();
  private final CompletableFuture<R> result = new CompletableFuture<>();
  private final ClientCall<Message, R> call;
  private final Exchange.Observer observer;
  private volatile Status givenUp;
  private R response;
  private int responses;

  Unary(Channel channel, MethodDescriptor<Message, R> method, Duration limit, Metadata headers,
      Exchange.Observer observer) {
    this.observer = observer;
    call = channel.newCall(
        method, CallOptions.DEFAULT.withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS));
    call.start(this, headers);
  }

  CompletableFuture<R> ask(Message request) {
    call.request(Integer.MAX_VALUE); // The status arrives only after all responses.
    call.sendMessage(request);
    call.halfClose();
    return result;
  }

  /** Cancels the try, which then fails with this status. Call it only after {@link #ask}. */
  void giveUp(Status status) {
    givenUp = status;
    call.cancel(status.getDescription(), null);
  }

  @Override
  public void onMessage(R message) {
    response = message;
    responses++;
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    Status outcome = status.isOk() && responses != 1 ? NOT_ONE : status;
    if (givenUp != null && status.getCode() == Status.Code.CANCELLED) {
      outcome = givenUp;
    }
    BiomatchException error = outcome.isOk() ? null : BiomatchException.of(outcome, trailers);
    try {
      observer.ended(trailers, error);
    } finally {
      context.run(error == null ? () -> result.complete(response)
          : () -> result.completeExceptionally(error));
    }
  }
}
