package biomatch;

import biomatch.v1.OfficerServiceOuterClass.ListRightsRequest;
import biomatch.v1.OfficerServiceOuterClass.ListRightsResponse;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ProxyDetector;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/** A channel to each address, made again when it has failed, or when the files are renewed. */
final class Channels {
  /** The age at which a silent channel is replaced. A slow handshake gets time to finish. */
  private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** A certificate and its key, with the CAs that are trusted now. */
  private record Pair(Identity identity, SslContext tls) {
    static Pair of(Identity identity, X509Certificate[] cas) throws IOException {
      return new Pair(identity,
          GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
              .trustManager(cas)
              .keyManager(identity.key(), identity.chain().toArray(X509Certificate[]::new))
              .build());
    }
  }

  private static final class Link {
    private final ManagedChannel channel;
    private final Pair pair;
    private final long made = System.nanoTime();
    private volatile boolean lost;
    private volatile boolean silent;
    private volatile boolean refused;

    Link(ManagedChannel channel, Pair pair) {
      this.channel = channel;
      this.pair = pair;
    }

    void note(BiomatchException error) {
      Status.Code code = error != null && error.reasonName().isEmpty() ? error.code() : null;
      lost = code == Status.Code.UNAVAILABLE;
      silent = code == Status.Code.DEADLINE_EXCEEDED;
      if (lost || error != null && error.reason() == ErrorReason.PEER_IDENTITY) {
        refused = true;
      }
    }

    /** A failed channel waits up to two minutes before it connects again. A new one does not. */
    boolean hasFailed() {
      return lost || silent && System.nanoTime() - made >= SILENT_NANOS
          || channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
    }
  }

  private final Path ca;
  private final Identity.Store store;
  private final ProxyDetector proxy;
  private final Map<String, Link> current = new HashMap<>();
  private final List<ManagedChannel> former = new ArrayList<>();
  private KeyFiles lastRead;
  private Pair newest;
  private Pair accepted; // The last pair that worked.
  private boolean closed;

  Channels(Path ca, Identity.Store store, ProxyDetector proxy) throws IOException {
    this.ca = ca;
    this.store = store;
    this.proxy = proxy;
    load();
  }

  /** Starts a call under the lock, so that no renewal shuts its channel down first. */
  synchronized <T> T start(
      String address, Exchange.Observer observer, BiFunction<Channel, Exchange.Observer, T> call) {
    Link link = refresh(address);
    return call.apply(link.channel, (trailers, error) -> {
      link.note(error);
      observer.ended(trailers, error);
    });
  }

  /**
   * Finds out whether the service accepts a new pair, if there is one. A refused pair gets further
   * trials. Unlike a health check, this call fails if the certificate names no endpoint.
   */
  synchronized CompletableFuture<Void> tryPair(String address, Duration limit, long returnAfter) {
    Link before = current.get(address);
    if (before != null && before.pair != newest
        && (before.refused || System.nanoTime() - before.made >= returnAfter)) {
      retire(address);
    }
    Link link = refresh(address);
    if (link.pair != newest || newest == accepted) {
      return CompletableFuture.completedFuture(null);
    }
    var method = Exchange.method(MethodType.UNARY, "biomatch.v1.OfficerService/ListRights",
        ListRightsResponse.getDefaultInstance());
    var trial = new Unary<>(
        link.channel, method, limit, new Metadata(), (trailers, error) -> endTrial(link, error));
    return trial.ask(ListRightsRequest.newBuilder().addPurposes("any").build())
        .handle((rights, failure) -> null);
  }

  synchronized void close() {
    closed = true;
    current.values().forEach(link -> link.channel.shutdownNow());
    former.forEach(ManagedChannel::shutdownNow);
  }

  static IllegalStateException closedError() {
    return new IllegalStateException("the client is closed");
  }

  private synchronized void endTrial(Link link, BiomatchException error) {
    link.note(error);
    if (link.pair == newest && (error == null || error.code() == Status.Code.UNIMPLEMENTED)) {
      accepted = newest;
    }
  }

  private Link refresh(String address) {
    if (closed) {
      throw closedError();
    }
    try {
      load();
    } catch (IOException halfRenewed) {
      System.getLogger("biomatch").log(Level.DEBUG, "the former keys stay in use", halfRenewed);
    }
    Link link = current.get(address);
    Pair pair = link == null ? newest : link.refused ? accepted : link.pair;
    if (link != null && (link.pair != pair || link.hasFailed())) {
      retire(address);
    }
    return current.computeIfAbsent(address, absent -> new Link(connect(absent, pair.tls()), pair));
  }

  private void load() throws IOException {
    var paths = new ArrayList<>(store.files());
    paths.add(ca);
    KeyFiles files = KeyFiles.read(paths);
    if (files.equals(lastRead)) {
      return;
    }
    lastRead = files;
    Identity identity = store.parser().parse(files);
    X509Certificate[] cas = files.parse(ca, Pem::certificates);
    Pair fresh = Pair.of(identity, cas);
    accepted = accepted == null ? fresh : Pair.of(accepted.identity(), cas);
    newest = fresh;
    List.copyOf(current.keySet()).forEach(this::retire);
  }

  /** Closes a channel once its last call has ended. */
  private void retire(String address) {
    former.removeIf(ManagedChannel::isTerminated);
    former.add(current.remove(address).channel.shutdown());
  }

  private ManagedChannel connect(String address, SslContext tls) {
    return NettyChannelBuilder.forTarget(address)
        .sslContext(tls)
        .proxyDetector(proxy)
        .disableRetry() // gRPC's own retries know nothing of reasons.
        .maxInboundMessageSize(256 << 20)
        .keepAliveTime(20, TimeUnit.SECONDS) // It finds a dead connection before a traveller does.
        .keepAliveTimeout(5, TimeUnit.SECONDS)
        .keepAliveWithoutCalls(true)
        .build();
  }
}
