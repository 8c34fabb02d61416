package biomatch;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** Nothing was decided. Never treat it as NO_MATCH: the gate stays shut and an officer comes. */
public abstract sealed class BiomatchException extends RuntimeException {
  private static final long serialVersionUID = 1;
  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final Status.Code code;
  private final ErrorInfo info;
  private final RetryInfo retry;
  private final BadRequest violations;

  private BiomatchException(Status status, Metadata trailers) {
    super(describe(status), status.getCause());
    code = status.getCode();
    info = detail(trailers, ErrorInfo.getDefaultInstance());
    retry = detail(trailers, RetryInfo.getDefaultInstance());
    violations = detail(trailers, BadRequest.getDefaultInstance());
  }

  static BiomatchException of(Status status, Metadata trailers) {
    // gRPC reports UNKNOWN if a connection breaks during a write.
    if (status.getCode() == Status.Code.UNKNOWN && status.getCause() instanceof IOException cause) {
      return of(Status.UNAVAILABLE.withCause(cause), trailers);
    }
    return switch (status.getCode()) {
      case INVALID_ARGUMENT -> new InvalidRequest(status, trailers);
      case PERMISSION_DENIED, UNAUTHENTICATED -> new Denied(status, trailers);
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED -> new Unavailable(status, trailers);
      default -> new Refused(status, trailers);
    };
  }

  /** Returns the error of an interrupted call, and leaves the thread marked as interrupted. */
  static BiomatchException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return of(Status.CANCELLED.withCause(cause), new Metadata());
  }

  /** Returns the gRPC status. */
  public Status.Code code() {
    return code;
  }

  /** Returns the stable reason to program against. */
  public ErrorReason reason() {
    return ErrorReason.of(reasonName());
  }

  /** Returns the reason as the service sent it, also if it is newer than this library, or "". */
  public String reasonName() {
    return info.getReason();
  }

  /** Returns further facts of the reason. */
  public Map<String, String> metadata() {
    return info.getMetadataMap();
  }

  /** Returns the field of the request that is at fault, or "". */
  public String field() {
    var all = violations.getFieldViolationsList();
    return all.isEmpty() ? "" : all.get(0).getField();
  }

  /** Returns the wait that the service asks for, or zero. */
  public Duration retryAfter() {
    return Duration.ofSeconds(retry.getRetryDelay().getSeconds(), retry.getRetryDelay().getNanos());
  }

  /** Returns whether the same request may succeed a moment later, or at another address. */
  public boolean isRetryable() {
    boolean busy = switch (reason()) {
      case NONE, OVERLOADED, OUT_OF_MEMORY -> code == Status.Code.RESOURCE_EXHAUSTED;
      default -> false;
    };
    return busy || code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED
        || reason() == ErrorReason.FOLLOWS_ANOTHER;
  }

  @Override
  public String getMessage() {
    return super.getMessage() + (reasonName().isEmpty() ? "" : " (" + reasonName() + ")");
  }

  /** Adds the first cause, because gRPC itself says only "io exception" of a failed connection. */
  private static String describe(Status status) {
    String text = status.getDescription() == null ? status.getCode().name()
        : status.getDescription().split("\nChannel Pipeline", 2)[0];
    Throwable cause = status.getCause();
    while (cause != null && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause == null ? text : text + ": " + cause;
  }

  private static <T extends Message> T detail(Metadata trailers, T none) {
    byte[] packed = trailers.containsKey(DETAILS) ? trailers.get(DETAILS) : new byte[0];
    try {
      for (Any detail : com.google.rpc.Status.parseFrom(packed).getDetailsList()) {
        if (detail.isSameTypeAs(none)) {
          return detail.unpackSameTypeAs(none);
        }
      }
      return none;
    } catch (InvalidProtocolBufferException unreadable) {
      return none;
    }
  }

  /** The request is at fault: its picture, or the program that made it. */
  public static final class InvalidRequest extends BiomatchException {
    private static final long serialVersionUID = 1;

    private InvalidRequest(Status status, Metadata trailers) {
      super(status, trailers);
    }
  }

  /** The policy does not allow the call, or the certificate is not accepted. */
  public static final class Denied extends BiomatchException {
    private static final long serialVersionUID = 1;

    private Denied(Status status, Metadata trailers) {
      super(status, trailers);
    }
  }

  /** The service cannot answer now. */
  public static final class Unavailable extends BiomatchException {
    private static final long serialVersionUID = 1;

    private Unavailable(Status status, Metadata trailers) {
      super(status, trailers);
    }
  }

  /** Any other status, such as NOT_FOUND or ALREADY_EXISTS. */
  public static final class Refused extends BiomatchException {
    private static final long serialVersionUID = 1;

    private Refused(Status status, Metadata trailers) {
      super(status, trailers);
    }
  }
}
