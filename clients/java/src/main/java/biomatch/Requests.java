package biomatch;

import com.google.protobuf.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The sending side of a stream. Threads may share it. Once the stream has ended, the methods that
 * wait throw CancellationException, which a {@link Source} need not catch.
 *
 * @param <Q> the request
 * @param <B> its builder
 */
public final class Requests<Q extends Message, B extends Message.Builder> {
  private final Exchange<?> exchange;
  private final Supplier<B> builders;

  Requests(Exchange<?> exchange, Supplier<B> builders) {
    this.exchange = exchange;
    this.builders = builders;
  }

  /** Sends a request. It waits while the connection, or the window of BulkEnrol, is full. */
  public void send(Q request) {
    exchange.send(RequestIds.named(request));
  }

  /** Sends a request with the fields that a lambda sets. */
  public void send(Consumer<B> fields) {
    B request = builders.get();
    fields.accept(request);
    exchange.send(RequestIds.named(request.build()));
  }

  /** Returns how many requests have no answer yet. A live camera drops frames if it grows. */
  public long unanswered() {
    return exchange.unanswered();
  }

  /** Waits until every request has been answered. */
  public void awaitAnswers() {
    exchange.awaitAnswers();
  }

  void sendAll(Source<Q, B> source) {
    try {
      source.produce(this);
      exchange.finish();
    } catch (RuntimeException e) {
      exchange.cancel(e);
    } catch (IOException e) {
      exchange.cancel(new UncheckedIOException(e));
    } catch (Throwable e) {
      exchange.cancel(new CompletionException(e));
    }
  }
}
