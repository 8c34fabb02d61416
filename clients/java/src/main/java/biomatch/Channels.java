package biomatch;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/** A channel to each address, made again when it has failed, or when the files are renewed. */
final class Channels {
  /** The age at which a silent channel is replaced. A slow handshake gets time to finish. */
  private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final class Link {
    private final ManagedChannel channel;
    private final long made = System.nanoTime();
    private volatile boolean lost;
    private volatile boolean silent;

    Link(ManagedChannel channel) {
      this.channel = channel;
    }

    void note(BiomatchException error) {
      Status.Code code = error != null && error.reasonName().isEmpty() ? error.code() : null;
      lost = code == Status.Code.UNAVAILABLE;
      silent = code == Status.Code.DEADLINE_EXCEEDED;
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
  private SslContext tls;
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
    if (closed) {
      throw closedError();
    }
    try {
      load();
    } catch (IOException halfRenewed) {
      System.getLogger("biomatch").log(Level.DEBUG, "the former keys stay in use", halfRenewed);
    }
    if (current.containsKey(address) && current.get(address).hasFailed()) {
      retire(address);
    }
    Link link = current.computeIfAbsent(address, absent -> new Link(connect(absent)));
    return call.apply(link.channel, (trailers, error) -> {
      link.note(error);
      observer.ended(trailers, error);
    });
  }

  synchronized void close() {
    closed = true;
    current.values().forEach(link -> link.channel.shutdownNow());
    former.forEach(ManagedChannel::shutdownNow);
  }

  static IllegalStateException closedError() {
    return new IllegalStateException("the client is closed");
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
    tls = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
        .trustManager(files.parse(ca, Pem::certificates))
        .keyManager(identity.key(), identity.chain().toArray(X509Certificate[]::new))
        .build();
    List.copyOf(current.keySet()).forEach(this::retire);
  }

  /** Closes a channel once its last call has ended. */
  private void retire(String address) {
    former.removeIf(ManagedChannel::isTerminated);
    former.add(current.remove(address).channel.shutdown());
  }

  private ManagedChannel connect(String address) {
    return NettyChannelBuilder.forTarget(address)
        .sslContext(tls)
        .proxyDetector(proxy)
        .disableRetry() // gRPC's own retries know nothing of reasons.
        .maxInboundMessageSize(32 << 20)
        .keepAliveTime(20, TimeUnit.SECONDS) // It finds a dead connection before a traveller does.
        .keepAliveTimeout(5, TimeUnit.SECONDS)
        .keepAliveWithoutCalls(true)
        .build();
  }
}
