import static biomatch.Constants.CASE_STATE_OPEN;

import biomatch.BiomatchException;
import biomatch.Calls;
import biomatch.Client;
import biomatch.ErrorReason;
import biomatch.Gate;
import biomatch.Pictures;
import biomatch.Responses;
import biomatch.Source;
import biomatch.v1.LaneServiceOuterClass.WalkRequest;
import biomatch.v1.LaneServiceOuterClass.WalkResponse;
import biomatch.v1.MatchingServiceOuterClass.VerifyRequest;
import biomatch.v1.MatchingServiceOuterClass.VerifyResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A program for the library of f59ed65. It is not run. */
final class Blocking {
  static Client connect(Path file, char[] password, Duration time) throws IOException {
    Client.Builder builder = Client.builder("first:8443", "second:8443").ca(file);
    builder.pem(file, file).pem(file, file, password).pkcs12(file, password).proxy(address -> null);
    return builder.oneTry(time).allTries(time).returnAfter(time).build();
  }

  static List<VerifyResponse> verifyAll(Calls calls, List<VerifyRequest> requests) {
    return requests.stream().map(calls::verify).toList();
  }

  static String verify(Client client, Path live) {
    try (client) {
      client.listCases(request -> request.setState(CASE_STATE_OPEN));
      var answer = client.verify(request -> request.setProbe(Pictures.probe(live)));
      return switch (answer.getDecision()) {
        case DECISION_MATCH, DECISION_NO_MATCH -> answer.getBasis().getModel();
        case DECISION_REFER, DECISION_UNSPECIFIED, UNRECOGNIZED -> answer.getCaseId();
      };
    } catch (BiomatchException.InvalidRequest | BiomatchException.Denied error) {
      return error.field() + error.code().name() + error.metadata().get(error.reasonName());
    } catch (BiomatchException.Unavailable | BiomatchException.Refused error) {
      return error.isRetryable() && error.reason() == ErrorReason.OVERLOADED
          ? error.retryAfter().toMillis() + " ms" : error.getMessage();
    }
  }

  static long streams(Client client, byte[] frame) {
    Source<WalkRequest, WalkRequest.Builder> frames = requests -> {
      requests.send(request -> request.setImage(Pictures.image(frame)));
      if (requests.unanswered() > 1) {
        requests.awaitAnswers();
      }
    };
    var gate = new Gate(passage -> System.out.println(passage.getKnown().getSubjectId()));
    try (Responses<WalkResponse> walk = client.walk(frames)) {
      for (var news : walk) {
        gate.see(news.getFrame());
        gate.hear(news.getPassage());
      }
    }
    client.bulkEnrol(requests -> requests.send(one -> one.setReference(Pictures.probe(frame))));
    return client.backup(request -> request.setPurpose("trial")).stream().count();
  }
}
