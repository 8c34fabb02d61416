package biomatch;

import grpc.health.v1.HealthOuterClass.HealthCheckRequest;
import grpc.health.v1.HealthOuterClass.HealthCheckResponse;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Chooses for each gRPC service the first address that serves it. */
final class Failover {
  private static final Duration HEALTH_DEADLINE = Duration.ofSeconds(1);
  private static final long LAST_RESORT_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final Metadata.Key<String> LAST_RESORT =
      Metadata.Key.of("biomatch-last-resort", Metadata.ASCII_STRING_MARSHALLER);

  private record Choice(String address, long since, long lasts, boolean failed) {}

  /** The results of a health check, the best first. */
  private enum Health { SERVING, SERVING_LAST_RESORT, LAST_RESORT, NOT_SERVING, SILENT }

  private final List<String> addresses;
  private final Channels channels;
  private final long returnAfter;
  private final Map<String, Choice> chosen = new HashMap<>();

  Failover(List<String> addresses, Channels channels, Duration returnAfter) {
    this.addresses = addresses;
    this.channels = channels;
    this.returnAfter = returnAfter.toNanos();
  }

  static boolean endsChoice(BiomatchException error) {
    // A repeat at the same node would fail again, but another node has its own disk and pack.
    return switch (error.reason()) {
      case STORE_FULL, STORE_MAP_FULL, STORE_CORRUPT, STORE_KEY -> true;
      case TEMPLATE_MODEL, PACK_INVALID -> true;
      default -> error.isRetryable();
    };
  }

  /** Returns the address to call. If none fits, it is the first, whose error then says why. */
  CompletableFuture<String> choose(String service, Duration left) {
    List<String> candidates = candidates(service);
    long began = System.nanoTime();
    Duration limit =
        Collections.min(List.of(HEALTH_DEADLINE, left.dividedBy(2L * candidates.size())));
    CompletableFuture<Void> trials = CompletableFuture.completedFuture(null);
    for (String address : candidates) {
      trials = trials.thenCompose(done -> channels.tryPair(address, limit, returnAfter));
    }
    return trials.thenCompose(
        done -> chooseAmong(candidates, service, left.minusNanos(System.nanoTime() - began)));
  }

  private CompletableFuture<String> chooseAmong(
      List<String> candidates, String service, Duration left) {
    if (candidates.size() == 1) {
      return CompletableFuture.completedFuture(candidates.get(0));
    }
    // A frozen address must not use up all the time of a short call.
    Duration limit = Collections.min(List.of(HEALTH_DEADLINE, left.dividedBy(addresses.size())));
    return firstServing(candidates, addresses.get(0), Health.NOT_SERVING, service, limit)
        .thenApply(found -> keep(service, found));
  }

  /** Notes how a try or a stream has ended, unless another call has moved on already. */
  synchronized void note(
      String service, String address, Metadata trailers, BiomatchException error) {
    Choice choice = chosen.get(service);
    if (choice == null || !choice.address().equals(address) || choice.failed()) {
      return;
    }
    if (error != null && endsChoice(error)) {
      chosen.put(service, new Choice(address, System.nanoTime(), returnAfter, true));
    } else if (trailers.containsKey(LAST_RESORT)) {
      long lasts = Math.min(LAST_RESORT_NANOS, returnAfter);
      chosen.put(service, new Choice(address, choice.since(), lasts, false));
    }
  }

  /** Gives a try up early if its node is frozen. A node that is slow answers a health check. */
  void watch(String service, String address, Duration patience, Unary<?> call,
      CompletableFuture<?> answer) {
    if (addresses.size() == 1) {
      return;
    }
    var due = new CompletableFuture<Void>()
        .completeOnTimeout(null, patience.toNanos(), TimeUnit.NANOSECONDS);
    answer.whenComplete((response, failure) -> due.complete(null)); // This frees the timer.
    due.thenRunAsync(Context.current().wrap(() -> {
      if (!answer.isDone()) {
        askHealth(address, service, patience).thenAccept(health -> {
          if (health == Health.SILENT) {
            call.giveUp(Status.DEADLINE_EXCEEDED.withDescription(
                address + " answers neither the call nor a health check"));
          }
        });
      }
    }), Loop.THREADS);
  }

  /** Returns the chosen address alone, or all in the order in which their health is asked. */
  private synchronized List<String> candidates(String service) {
    Choice choice = chosen.get(service);
    if (choice != null && System.nanoTime() - choice.since() < choice.lasts()) {
      if (!choice.failed()) {
        return List.of(choice.address());
      }
      var order = new ArrayList<>(addresses);
      Collections.rotate(order, -1 - addresses.indexOf(choice.address()));
      return order;
    }
    if (choice != null && !choice.failed()) {
      // Other calls stay there, and need not wait for an address that is still silent.
      chosen.put(service, new Choice(choice.address(), System.nanoTime(), choice.lasts(), false));
    }
    return addresses;
  }

  private synchronized String keep(String service, String address) {
    long lasts = address.equals(addresses.get(0)) ? Long.MAX_VALUE : returnAfter;
    chosen.put(service, new Choice(address, System.nanoTime(), lasts, false));
    return address;
  }

  /** Returns the best of the candidates and of the best address so far, which has this rank. */
  private CompletableFuture<String> firstServing(
      List<String> candidates, String best, Health rank, String service, Duration limit) {
    if (candidates.isEmpty() || rank == Health.SERVING) {
      return CompletableFuture.completedFuture(best);
    }
    String address = candidates.get(0);
    List<String> rest = candidates.subList(1, candidates.size());
    return askHealth(address, service, rank == Health.NOT_SERVING ? limit : limit.dividedBy(2))
        .thenCompose(health -> health.compareTo(rank) < 0
            ? firstServing(rest, address, health, service, limit)
            : firstServing(rest, best, rank, service, limit));
  }

  private CompletableFuture<Health> askHealth(String address, String service, Duration limit) {
    var request = HealthCheckRequest.newBuilder().setService(service).build();
    var method = Exchange.method(
        MethodType.UNARY, "grpc.health.v1.Health/Check", HealthCheckResponse.getDefaultInstance());
    var trailers = new Metadata();
    var check = channels.start(address, (sent, error) -> trailers.merge(sent),
        (channel, observer) -> new Unary<>(channel, method, limit, new Metadata(), observer));
    return check.ask(request).handle((health, failure) -> {
      if (failure != null && Context.current().isCancelled()) {
        throw new CompletionException(failure); // It says nothing about the address.
      }
      if (failure instanceof BiomatchException error) {
        return error.code() == Status.Code.DEADLINE_EXCEEDED ? Health.SILENT : Health.NOT_SERVING;
      }
      if (health.getStatus() != HealthCheckResponse.ServingStatus.SERVING) {
        return trailers.containsKey(LAST_RESORT) ? Health.LAST_RESORT : Health.NOT_SERVING;
      }
      return trailers.containsKey(LAST_RESORT) ? Health.SERVING_LAST_RESORT : Health.SERVING;
    });
  }
}
