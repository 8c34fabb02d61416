package biomatch;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ProxyDetector;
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
import java.util.function.Function;

/** A channel to each address, made again when the certificate, the key or the CA is renewed. */
final class Channels {
  private final Path ca;
  private final Identity.Store store;
  private final ProxyDetector proxy;
  private final Map<String, ManagedChannel> current = new HashMap<>();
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
  synchronized <T> T start(String address, Function<Channel, T> call) {
    if (closed) {
      throw closedError();
    }
    try {
      load();
    } catch (IOException halfRenewed) {
      System.getLogger("biomatch").log(Level.DEBUG, "the former keys stay in use", halfRenewed);
    }
    ManagedChannel channel = current.get(address);
    // A failed channel waits up to two minutes before it connects again. A new one does not wait.
    if (channel != null && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      retire(address);
    }
    return call.apply(current.computeIfAbsent(address, this::connect));
  }

  synchronized void close() {
    closed = true;
    current.values().forEach(ManagedChannel::shutdownNow);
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
    former.add(current.remove(address).shutdown());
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
