package biomatch;

import com.google.protobuf.Message;
import java.util.Iterator;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The responses of a stream, for one thread to read once. Use it in try-with-resources. Reading
 * throws {@link BiomatchException} if the stream breaks or the service falls silent, and the
 * exception of the {@link Source} if that fails. A stream is never repeated.
 *
 * @param <R> the response
 */
public final class Responses<R extends Message> implements Iterable<R>, AutoCloseable {
  private final Exchange<R> exchange;
  private final Runnable stopSource;

  Responses(Exchange<R> exchange, Runnable stopSource) {
    this.exchange = exchange;
    this.stopSource = stopSource;
  }

  /** Returns the responses that have not been read yet. */
  public Stream<R> stream() {
    return Stream.generate(exchange::receive).takeWhile(Objects::nonNull).onClose(this::close);
  }

  @Override
  public Iterator<R> iterator() {
    return stream().iterator();
  }

  /** Cancels the stream if it is still open, and interrupts its source. Any thread may call it. */
  @Override
  public void close() {
    exchange.cancel(null);
    stopSource.run();
  }
}
