package biomatch;

import biomatch.v1.CaseServiceOuterClass.AwaitCaseRequest;
import biomatch.v1.CaseServiceOuterClass.AwaitCaseResponse;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ProxyDetector;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One service at one or more addresses. Make one client for the process, and share it between
 * threads. The calls are the methods of {@link Calls}.
 */
public final class Client extends Calls implements AutoCloseable {
  private final Channels channels;
  private final Failover failover;
  private final Position position = new Position();
  private final Tasks tasks = new Tasks();
  private final Duration oneTry;
  private final Duration allTries;

  private Client(Builder settings) throws IOException {
    channels = new Channels(settings.ca, settings.identity, settings.proxy);
    failover = new Failover(settings.addresses, channels, settings.returnAfter);
    oneTry = settings.oneTry;
    allTries = settings.allTries;
  }

  /** Begins a client for addresses HOST:PORT, the nearest first. Commas may separate them, too. */
  public static Builder builder(String... addresses) {
    return new Builder(addresses);
  }

  /** Cancels all calls and streams, and closes the connections. */
  @Override
  public void close() {
    channels.close();
    tasks.close();
  }

  /**
   * Waits until a case of this endpoint has ended, also through restarts and fail-overs. Follow
   * the answer's next step. A write is followed through further cases, and is stored only
   * if its state is APPLIED.
   *
   * @param purpose that of the call that returned the id
   * @throws BiomatchException with DEADLINE_EXCEEDED after the timeout, or CANCELLED if interrupted
   */
  public AwaitCaseResponse awaitVerdict(String purpose, String caseId, Duration timeout) {
    return Tasks.await(awaitVerdictAsync(purpose, caseId, timeout));
  }

  /** Begins {@link #awaitVerdict}. Cancelling the future ends the wait. */
  public CompletableFuture<AwaitCaseResponse> awaitVerdictAsync(
      String purpose, String caseId, Duration timeout) {
    var request = AwaitCaseRequest.newBuilder().setPurpose(purpose).setCaseId(caseId).build();
    var times = new Backoff(oneTry, Builder.positive("timeout", timeout));
    // Each call is short, so that its pauses stay short during an outage.
    return tasks.start(() -> new Verdicts(times, caseId,
        id -> repeat("biomatch.v1.CaseService/AwaitCase", request.toBuilder().setCaseId(id).build(),
            AwaitCaseResponse.getDefaultInstance(), times.nextTry())).follow());
  }

  @Override
  <R extends Message> CompletableFuture<R> call(String name, Message request, R response) {
    return tasks.start(() -> repeat(name, request, response, allTries));
  }

  private <R extends Message> CompletableFuture<R> repeat(
      String name, Message request, R response, Duration limit) {
    var method = Exchange.method(MethodType.UNARY, name, response);
    Message named = RequestIds.named(request);
    var backoff = new Backoff(oneTry, limit);
    return new Repeats<R>(backoff, position,
        () -> failover.choose(method.getServiceName(), backoff.left()),
        (address, isFirst) -> once(method, named, backoff, address, isFirst)).run();
  }

  private <R> CompletableFuture<R> once(MethodDescriptor<Message, R> method, Message request,
      Backoff backoff, String address, boolean isFirst) {
    var call = channels.start(address, observer(method, address), (channel, observer) ->
        new Unary<>(channel, method, backoff.nextTry(), position.headers(), observer));
    var answer = call.ask(request);
    // Only the first try is watched: on a slow link, the request itself can hold up a health check.
    if (isFirst) {
      failover.watch(method.getServiceName(), address, oneTry.dividedBy(5), call, answer);
    }
    return answer;
  }

  @Override
  <R extends Message> Responses<R> stream(String name, Message request, R response) {
    Message named = RequestIds.named(request);
    var stream = open(Exchange.method(MethodType.SERVER_STREAMING, name, response));
    stream.sendOnly(named);
    return new Responses<>(stream, () -> {});
  }

  @Override
  <Q extends Message, B extends Message.Builder, R extends Message> Responses<R> stream(
      String name, Source<Q, B> source, Supplier<B> builders, R response) {
    var stream = open(Exchange.method(MethodType.BIDI_STREAMING, name, response));
    var sender = new Thread(() -> new Requests<Q, B>(stream, builders).sendAll(source), name);
    sender.setDaemon(true);
    sender.start();
    return new Responses<>(stream, sender::interrupt);
  }

  private <R extends Message> Exchange<R> open(MethodDescriptor<Message, R> method) {
    String address =
        Tasks.await(tasks.start(() -> failover.choose(method.getServiceName(), allTries)));
    return channels.start(address, observer(method, address), (channel, observer) ->
        new Exchange<>(channel, method, allTries, position.headers(), observer));
  }

  private Exchange.Observer observer(MethodDescriptor<Message, ?> method, String address) {
    return (trailers, error) -> {
      position.note(trailers);
      failover.note(method.getServiceName(), address, trailers, error);
      if (error != null && method.getType() != MethodType.UNARY) {
        position.failed(error);
      }
    };
  }

  /** The settings of a client. It needs {@code ca}, and either {@code pem} or {@code pkcs12}. */
  public static final class Builder {
    private static final Pattern ADDRESS =
        Pattern.compile("(?:[\\p{Alnum}.-]+|\\[[\\p{XDigit}:.]+\\]):([1-9]\\d{0,4})");

    private final List<String> addresses;
    private Path ca;
    private Identity.Store identity;
    private ProxyDetector proxy = address -> null;
    private Duration oneTry = Duration.ofSeconds(5);
    private Duration allTries = Duration.ofSeconds(15);
    private Duration returnAfter = Duration.ofSeconds(10);

    private Builder(String... given) {
      addresses = Stream.of(String.join(",", given).split(",", -1)).map(String::strip).toList();
      for (String address : addresses) {
        var parts = ADDRESS.matcher(address);
        if (!parts.matches() || Integer.parseInt(parts.group(1)) > 65535) {
          throw new IllegalArgumentException(
              "\"" + address + "\" is not an address; write HOST:PORT, as in localhost:8443");
        }
      }
    }

    /** Sets the file of the CAs that sign the service's certificates, in PEM or DER. */
    public Builder ca(Path file) {
      ca = file;
      return this;
    }

    /** Sets the PEM files of this endpoint's certificate and key. They may be the same file. */
    public Builder pem(Path certificate, Path key) {
      return pem(certificate, key, new char[0]);
    }

    /** Sets PEM files with an encrypted key. The client keeps a copy of the password. */
    public Builder pem(Path certificate, Path key, char[] password) {
      identity = Identity.pem(certificate, key, password.clone());
      return this;
    }

    /** Sets a .p12 or .pfx file with one key. The client keeps a copy of the password. */
    public Builder pkcs12(Path file, char[] password) {
      identity = Identity.pkcs12(file, password.clone());
      return this;
    }

    /** Sets the deadline of one try. The default is 5 s. */
    public Builder oneTry(Duration time) {
      oneTry = positive("oneTry", time);
      return this;
    }

    /** Sets the time for all tries of a call, and for a stream's silence. The default is 15 s. */
    public Builder allTries(Duration time) {
      allTries = positive("allTries", time);
      return this;
    }

    /** Sets how long a later address is used before earlier ones are asked. The default is 10 s. */
    public Builder returnAfter(Duration time) {
      returnAfter = positive("returnAfter", time);
      return this;
    }

    /** Connects through a proxy. By default the client ignores the JVM's proxies for the web. */
    public Builder proxy(ProxyDetector detector) {
      proxy = Objects.requireNonNull(detector);
      return this;
    }

    /**
     * Reads the files and returns the client, which connects at its first call.
     *
     * @throws IOException if a file cannot be used; the message names it and says why
     */
    public Client build() throws IOException {
      if (ca == null || identity == null) {
        throw new IllegalStateException("call ca(), and pem() or pkcs12(), before build()");
      }
      return new Client(this);
    }

    /** Checks a time, and shortens it to what fits a long in nanoseconds. */
    private static Duration positive(String name, Duration time) {
      if (time.isNegative() || time.isZero()) {
        throw new IllegalArgumentException(name + " must be longer than zero");
      }
      return Duration.ofNanos(TimeUnit.NANOSECONDS.convert(time));
    }
  }
}
