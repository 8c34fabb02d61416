import static biomatch.Constants.CASE_FINDING_SAME;

import biomatch.Client;
import biomatch.v1.CaseServiceOuterClass.AwaitCaseResponse;
import biomatch.v1.MatchingServiceOuterClass.VerifyRequest;
import biomatch.v1.MatchingServiceOuterClass.VerifyResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A user's program with futures, which has to compile. It is not run. */
final class Futures {
  static List<CompletableFuture<VerifyResponse>> all(Client client, List<VerifyRequest> requests) {
    return requests.stream().map(client::verifyAsync).toList();
  }

  static CompletableFuture<AwaitCaseResponse> verdict(Client client, Duration time) {
    return client.verifyAsync(request -> request.setSubjectId("K1"))
        .thenCompose(answer -> client.awaitVerdictAsync("trial", answer.getCaseId(), time));
  }

  static boolean confirmed(Client client, String caseId, Duration time) {
    client.awaitCase(request -> request.setCaseId(caseId).setWaitMs(1));
    return client.awaitVerdict("trial", caseId, time).getFinding() == CASE_FINDING_SAME;
  }
}
