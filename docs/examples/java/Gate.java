import biomatch.BiomatchException;
import biomatch.Client;
import biomatch.Pictures;
import biomatch.v1.Common.NextStep;
import biomatch.v1.Common.Probe;
import biomatch.v1.Common.Receipt;
import biomatch.v1.Common.Step;
import biomatch.v1.MatchingServiceOuterClass.Age;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/**
 * A gate, or with a DOCUMENT an arrival counter. docs/integrate.md#programs-to-start-from explains
 * the arguments.
 *
 * <p>Exits with 0 if the traveller may go on. After any other status, an officer has to come.
 */
record Gate(Client client, String purpose, String gallery, String subject, Age age) {
  boolean mayGoOn(List<String> captures, Function<Probe, NextStep> ask) {
    for (String capture : captures) {
      NextStep next = ask.apply(Pictures.probe(Path.of(capture)));
      if (next.getStep() == Step.STEP_WAIT_FOR_CASE) {
        System.out.println("wait for the officer");
        var verdict = client.awaitVerdict(purpose, next.getCaseId(), Duration.ofMinutes(15));
        keep(verdict.getReceipt());
        next = verdict.getNext();
      }
      if (next.getStep() != Step.STEP_CAPTURE_AGAIN) {
        return next.getStep() == Step.STEP_GO_ON; // An unset or unknown step means an officer.
      }
      System.out.println(next.getText());
    }
    return false;
  }

  NextStep verify(Probe capture) {
    var answer = client.verify(request -> request.setPurpose(purpose).setGallery(gallery)
        .setSubjectId(subject).setAge(age).setProbe(capture));
    keep(answer.getReceipt());
    return answer.getNext();
  }

  /** Stores the capture if it matches the document. With a chip, set dg2, sod and dg1 instead. */
  NextStep arrive(Probe capture, Path document) {
    var answer = client.enrol(request -> request.setPurpose(purpose).setGallery(gallery)
        .setSubjectId(subject).setAge(age).setReference(capture)
        .getDocumentBuilder().setPicture(Pictures.probe(document)));
    keep(answer.getReceipt());
    return answer.getNext();
  }

  /** Prints a receipt as `biomatch audit prove` reads it. */
  private static void keep(Receipt receipt) {
    if (receipt.getSequence() != 0) {
      System.out.println("receipt " + receipt.getSequence() + ":"
          + HexFormat.of().formatHex(receipt.getHash().toByteArray()));
    }
  }

  private static int run(String[] args) throws IOException {
    try (var client = Client.builder(args[0]).ca(Path.of(args[1]))
        .pem(Path.of(args[2] + ".pem"), Path.of(args[2] + ".key")).build()) {
      var age = Age.newBuilder().setDateOfBirth(args[6]).build();
      var gate = new Gate(client, args[3], args[4], args[5], age);
      boolean passed = gate.mayGoOn(List.of(args).subList(8, args.length),
          args[7].equals("-") ? gate::verify : capture -> gate.arrive(capture, Path.of(args[7])));
      System.out.println(passed ? "go on" : "call an officer");
      return passed ? 0 : 3;
    } catch (BiomatchException fault) { // Nothing was decided.
      System.err.println(String.join(" ", "fault", fault.code().name(),
          fault.reasonName().isEmpty() ? "-" : fault.reasonName(),
          fault.field().isEmpty() ? "-" : fault.field(), fault.getMessage()));
      return 4;
    }
  }

  public static void main(String[] args) throws IOException {
    if (args.length < 9) {
      System.err.println(
          "Gate TARGETS CA ENDPOINT PURPOSE GALLERY SUBJECT BORN DOCUMENT|- CAPTURE...");
      System.exit(64);
    }
    System.exit(run(args));
  }
}
