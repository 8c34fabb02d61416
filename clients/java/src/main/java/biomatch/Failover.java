package biomatch;

import grpc.health.v1.HealthOuterClass.HealthCheckRequest;
import grpc.health.v1.HealthOuterClass.HealthCheckResponse;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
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
  CompletableFuture<String> choose(String service, Duration left) {
    String first = addresses.get(0);
    if (!hasSeveral()) {
      return CompletableFuture.completedFuture(first);
    }
    Choice choice = chosen.get(service);
    if (choice != null
        && (choice.address().equals(first) || System.nanoTime() - choice.madeAt() < returnAfter)) {
      return CompletableFuture.completedFuture(choice.address());
    }
    // A frozen address must not use up all the time of a short call.
    Duration limit = Collections.min(List.of(HEALTH_DEADLINE, left.dividedBy(addresses.size())));
    return firstServing(0, service, limit).thenApply(address -> {
      chosen.put(service, new Choice(address, System.nanoTime()));
      return address;
    });
  }

  void forget(String service) {
    chosen.remove(service);
  }

  private CompletableFuture<String> firstServing(int from, String service, Duration limit) {
    if (from == addresses.size()) {
      return CompletableFuture.completedFuture(addresses.get(0));
    }
    String address = addresses.get(from);
    return serves(address, service, limit).thenCompose(yes ->
        yes ? CompletableFuture.completedFuture(address) : firstServing(from + 1, service, limit));
  }

  private CompletableFuture<Boolean> serves(String address, String service, Duration limit) {
    var request = HealthCheckRequest.newBuilder().setService(service).build();
    var method = Exchange.method(
        MethodType.UNARY, "grpc.health.v1.Health/Check", HealthCheckResponse.getDefaultInstance());
    var check = channels.start(address, channel ->
        new Unary<>(channel, method, limit, new Metadata(), (trailers, e) -> {}));
    return check.ask(request).handle((health, failure) -> {
      if (failure != null && Context.current().isCancelled()) {
        throw new CompletionException(failure); // It says nothing about the address.
      }
      return failure == null && health.getStatus() == HealthCheckResponse.ServingStatus.SERVING;
    });
  }
}
