package biomatch;

import grpc.health.v1.HealthOuterClass.HealthCheckRequest;
import grpc.health.v1.HealthOuterClass.HealthCheckResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Chooses for each gRPC service the first address that serves it. */
final class Failover {
  private static final Duration HEALTH_DEADLINE = Duration.ofSeconds(1);

  private record Choice(String address, long madeAt) {}

  private final List<String> addresses;
  private final Channels channels;
  private final long returnAfter;
  private final Map<String, Choice> chosen = new ConcurrentHashMap<>();

  Failover(List<String> addresses, Channels channels, Duration returnAfter) {
    this.addresses = addresses;
    this.channels = channels;
    this.returnAfter = returnAfter.toNanos();
  }

  boolean hasSeveral() {
    return addresses.size() > 1;
  }

  /** Returns the address to call. If none serves it is the first, whose error then says why. */
  String choose(String service, Duration left) {
    String first = addresses.get(0);
    if (!hasSeveral()) {
      return first;
    }
    Choice choice = chosen.get(service);
    if (choice != null
        && (choice.address().equals(first) || System.nanoTime() - choice.madeAt() < returnAfter)) {
      return choice.address();
    }
    // A frozen address must not use up all the time of a short call.
    Duration limit = Collections.min(List.of(HEALTH_DEADLINE, left.dividedBy(addresses.size())));
    String address =
        addresses.stream().filter(a -> serves(a, service, limit)).findFirst().orElse(first);
    chosen.put(service, new Choice(address, System.nanoTime()));
    return address;
  }

  void forget(String service) {
    chosen.remove(service);
  }

  private boolean serves(String address, String service, Duration limit) {
    var request = HealthCheckRequest.newBuilder().setService(service).build();
    var method = Exchange.method(
        MethodType.UNARY, "grpc.health.v1.Health/Check", HealthCheckResponse.getDefaultInstance());
    try {
      var check = channels.start(address, channel ->
          new Exchange<>(channel, method, limit, new Metadata(), (trailers, e) -> {}));
      return check.ask(request).getStatus() == HealthCheckResponse.ServingStatus.SERVING;
    } catch (BiomatchException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      return false;
    }
  }
}
