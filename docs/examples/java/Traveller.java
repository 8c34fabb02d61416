import biomatch.BiomatchException;
import biomatch.Client;
import biomatch.ErrorReason;
import biomatch.Pictures;
import biomatch.v1.CaseServiceOuterClass.CaseFinding;
import biomatch.v1.Common.Reason;
import biomatch.v1.Common.Receipt;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * An endpoint of biomatchd: enrols a traveller, then verifies captures until there is a decision.
 * If a referral opens a case, it waits for the verdict: SAME is a match, and DIFFERENT is none.
 * README.md describes the arguments.
 *
 * <p>Exits with 0 for a match, 2 for no match, and 3 if an officer decides. Every other status
 * means that nothing was decided.
 */
record Traveller(Client client, String purpose, String gallery, String subject) {
  // The person in front of the camera can correct these. Every other reason is for an officer.
  private static final Map<Reason, String> RETAKE = Map.of(
      Reason.REASON_NO_FACE, "look into the camera",
      Reason.REASON_SEVERAL_FACES, "one person at a time",
      Reason.REASON_FACE_TOO_SMALL, "come closer",
      Reason.REASON_FACE_INCOMPLETE, "stand in the middle",
      Reason.REASON_LOW_QUALITY, "hold still, face the camera, mind the light",
      Reason.REASON_FRAMES_DIFFER, "one person at a time");

  public static void main(String[] args) throws IOException {
    if (args.length < 8) {
      System.err.println(
          "Traveller TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT REFERENCE CAPTURE...");
      System.exit(64);
    }
    System.exit(run(args));
  }

  private static int run(String[] args) throws IOException {
    try (var client = Client.builder(args[0]).ca(Path.of(args[1]))
        .pem(Path.of(args[2] + ".pem"), Path.of(args[2] + ".key")).build()) {
      var traveller = new Traveller(client, args[3], args[4], args[5]);
      traveller.enrol(Path.of(args[6]));
      return traveller.verify(List.of(args).subList(7, args.length));
    } catch (BiomatchException fault) {
      System.err.println(String.join(" ", "fault", fault.code().name(),
          fault.reasonName().isEmpty() ? "-" : fault.reasonName(),
          fault.field().isEmpty() ? "-" : fault.field(), fault.getMessage()));
      return 4;
    }
  }

  private void enrol(Path reference) {
    // Make this id before the first try and keep it: a repeat returns the first answer.
    // After 24 hours the id is forgotten, but the service finds the encounter of this name.
    String id = UUID.randomUUID().toString();
    try {
      var answer = client.enrol(request -> request.setPurpose(purpose).setRequestId(id)
          .setGallery(gallery).setSubjectId(subject).setReference(Pictures.probe(reference))
          .getEncounterBuilder().setEncounterId(id));
      print("enrolled " + answer.getOutcome().name().replace("ENROL_OUTCOME_", ""),
          answer.getReason(), answer.getReceipt());
    } catch (BiomatchException.Refused fault) {
      if (fault.reason() != ErrorReason.ALREADY_EXISTS) {
        throw fault;
      }
      System.out.println("enrolled before");
    }
  }

  /** Returns the exit status of the first decision that does not ask for another picture. */
  private int verify(List<String> captures) {
    String caseId = "";
    for (String capture : captures) {
      var answer = client.verify(request -> request.setPurpose(purpose).setGallery(gallery)
          .setSubjectId(subject).setProbe(Pictures.probe(Path.of(capture))));
      print("verified " + answer.getDecision().name().replace("DECISION_", ""),
          answer.getReason(), answer.getReceipt());
      switch (answer.getDecision()) {
        case DECISION_MATCH:
          return 0;
        case DECISION_NO_MATCH:
          return answer.getCaseId().isEmpty() ? 2 : awaitOfficer(answer.getCaseId());
        case DECISION_REFER:
          break;
        default:
          throw new IllegalStateException("a decision that this program does not know");
      }
      caseId = answer.getCaseId();
      if (!RETAKE.containsKey(answer.getReason())) {
        break;
      }
      System.out.println(RETAKE.get(answer.getReason()));
    }
    System.out.println("an officer decides");
    return caseId.isEmpty() ? 3 : awaitOfficer(caseId);
  }

  /** Only SAME opens the gate. After any other end of the case, an officer comes. */
  private int awaitOfficer(String caseId) {
    var verdict = client.awaitVerdict(purpose, caseId, Duration.ofMinutes(15));
    boolean same = verdict.getFinding() == CaseFinding.CASE_FINDING_SAME;
    if (!same && verdict.getFinding() != CaseFinding.CASE_FINDING_DIFFERENT) {
      return 3;
    }
    String finding = same ? "SAME" : "DIFFERENT";
    print("verdict " + finding, Reason.REASON_UNSPECIFIED, verdict.getReceipt());
    return same ? 0 : 2;
  }

  /** Prints an answer with its receipt, as `biomatch audit prove` reads it. */
  private static void print(String answer, Reason reason, Receipt receipt) {
    if (receipt.getSequence() == 0 || receipt.getHash().size() != 32) {
      throw new IllegalStateException("an answer without a receipt");
    }
    String why = reason == Reason.REASON_UNSPECIFIED ? "" : " " + reason;
    System.out.println(answer + why.replace("REASON_", "") + " " + receipt.getSequence() + ":"
        + HexFormat.of().formatHex(receipt.getHash().toByteArray()));
  }
}
