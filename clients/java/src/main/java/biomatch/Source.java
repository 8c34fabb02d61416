package biomatch;

import com.google.protobuf.Message;
import java.io.IOException;

/**
 * Produces the requests of a stream, on a thread that the library starts. The thread is interrupted
 * when the {@link Responses} are closed.
 *
 * @param <Q> the request
 * @param <B> its builder
 */
@FunctionalInterface
public interface Source<Q extends Message, B extends Message.Builder> {
  /**
   * Sends all requests and returns. An exception cancels the stream and is thrown to the reader: a
   * RuntimeException as it is, an IOException inside an UncheckedIOException, and anything else
   * inside a CompletionException.
   */
  void produce(Requests<Q, B> requests) throws IOException, InterruptedException;
}
