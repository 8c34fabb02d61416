package biomatch;

import com.google.protobuf.Message;
import java.util.UUID;

/** Names writes, so that a repeat cannot write twice. */
final class RequestIds {
  private RequestIds() {}

  /** Returns the request, or a copy with a new id if it needs one. */
  static Message named(Message request) {
    var id = request.getDescriptorForType().findFieldByName("request_id");
    var dryRun = request.getDescriptorForType().findFieldByName("dry_run");
    // A dry run gets no id, so that a service that does not know dry_run refuses it.
    if (id == null || request.hasField(id) || dryRun != null && request.hasField(dryRun)) {
      return request;
    }
    return request.toBuilder().setField(id, UUID.randomUUID().toString()).build();
  }
}
