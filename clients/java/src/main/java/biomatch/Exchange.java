package biomatch;

import biomatch.v1.EnrolmentServiceOuterClass.BulkEnrolRequest;
import biomatch.v1.EnrolmentServiceOuterClass.BulkEnrolResponse;
import biomatch.v1.LaneServiceOuterClass.WalkResponse;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * One stream, with blocking methods. The senders, the reader and gRPC's threads share its monitor.
 * At most one response is buffered.
 */
final class Exchange<R extends Message> extends ClientCall.Listener<R> {
  interface Observer {
    /** Is called at the end, except of a cancelled stream. The error is null after a success. */
    void ended(Metadata trailers, BiomatchException error);
  }

  private final ClientCall<Message, R> call;
  private final Duration limit;
  private final Observer observer;
  private long window = 8;
  private long unanswered;
  private long owedSince;
  private boolean allSent;
  private boolean ended;
  private R response;
  private RuntimeException failure;
  private BiomatchException reported;

  /** Starts the stream with a limit on silence. */
  Exchange(Channel channel, MethodDescriptor<Message, R> method, Duration limit, Metadata headers,
      Observer observer) {
    this.limit = limit;
    this.observer = observer;
    call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(this, headers);
    call.request(1);
  }

  static <R extends Message> MethodDescriptor<Message, R> method(
      MethodType type, String name, R response) {
    // A client never parses a request, and the marshaller of one message packs all others.
    var requests = ProtoUtils.<Message>marshaller(Empty.getDefaultInstance());
    return MethodDescriptor.newBuilder(requests, ProtoUtils.marshaller(response))
        .setType(type).setFullMethodName(name).build();
  }

  synchronized void sendOnly(Message request) {
    call.sendMessage(request);
    finish();
  }

  synchronized void send(Message request) {
    await(() -> !(request instanceof BulkEnrolRequest) || unanswered < window);
    // The debt begins before the wait for the transport, which a frozen service never ends.
    owe();
    unanswered++;
    await(call::isReady);
    call.sendMessage(request);
  }

  synchronized long unanswered() {
    return unanswered;
  }

  synchronized void awaitAnswers() {
    await(() -> unanswered == 0);
  }

  /** Says that all requests were sent. */
  synchronized void finish() {
    if (!ended) {
      owe();
      allSent = true;
      call.halfClose();
    }
  }

  /** Ends the exchange. The reader gets the failure, unless it is null. */
  synchronized void cancel(RuntimeException cause) {
    if (!ended) {
      end(cause);
      call.cancel("the client has ended the call", null);
    }
  }

  /** Returns the next response, or null after the last. */
  synchronized R receive() {
    try {
      awaitResponse();
    } catch (InterruptedException e) {
      cancel(BiomatchException.interrupted(e));
    }
    if (response != null) {
      return take();
    }
    if (failure != null) {
      if (failure == reported) {
        failure.fillInStackTrace(); // The caller's stack says more than that of gRPC's thread.
      }
      throw failure;
    }
    return null;
  }

  @Override
  public synchronized void onMessage(R message) {
    if (!ended) {
      response = message;
      notifyAll();
    }
  }

  @Override
  public synchronized void onReady() {
    notifyAll();
  }

  @Override
  public synchronized void onClose(Status status, Metadata trailers) {
    if (!ended) {
      reported = status.isOk() ? null : BiomatchException.of(status, trailers);
      end(reported);
      observer.ended(trailers, reported);
    }
  }

  private void end(RuntimeException cause) {
    ended = true;
    failure = cause;
    notifyAll();
  }

  private R take() {
    if (response instanceof BulkEnrolResponse bulk) {
      window = Math.max(1, Integer.toUnsignedLong(bulk.getWindow()));
    }
    if (!(response instanceof WalkResponse news) || news.hasFrame()) {
      unanswered = Math.max(0, unanswered - 1);
    }
    final R taken = response;
    response = null;
    call.request(1);
    notifyAll();
    return taken;
  }

  private boolean isOwed() {
    return allSent || unanswered > 0;
  }

  private void owe() {
    if (!isOwed()) {
      owedSince = System.nanoTime();
      notifyAll();
    }
  }

  private void awaitResponse() throws InterruptedException {
    owedSince = System.nanoTime(); // The time that the reader spent elsewhere does not count.
    while (response == null && !ended) {
      long left = limit.toNanos() - (System.nanoTime() - owedSince);
      if (!isOwed()) {
        wait();
      } else if (left > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
      } else {
        String text = "the service has not answered for " + limit.toMillis() + " ms";
        onClose(Status.DEADLINE_EXCEEDED.withDescription(text), new Metadata());
        call.cancel(text, null);
      }
    }
  }

  /** Lets a sender wait for a condition. */
  private void await(BooleanSupplier condition) {
    try {
      while (!ended && !allSent && !condition.getAsBoolean()) {
        wait();
      }
    } catch (InterruptedException e) {
      cancel(BiomatchException.interrupted(e));
    }
    if (ended || allSent) {
      throw new CancellationException("the stream has ended, or its source has returned");
    }
  }
}
