import biomatch.BiomatchException;
import biomatch.Client;
import biomatch.Requests;
import biomatch.Responses;
import biomatch.Source;
import com.google.protobuf.Message;
import io.grpc.Status;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The driver of clients/conformance. It uses only what is public. Messages are immutable, so it
 * never prints "changed". The command "open" also accepts a password as its last word, and "-" as
 * the key if the certificate is a PKCS#12 file. With the argument "futures", it calls the methods
 * that return a future.
 */
public final class Driver {
  private static final RuntimeException SOURCE_FAILED = new IllegalStateException("no camera");

  private Client client;
  private boolean futures;

  /** Carries out the commands of the standard input. */
  public static void main(String[] args) throws IOException {
    var driver = new Driver();
    driver.futures = List.of(args).contains("futures");
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      System.out.println(driver.run(line.split(" ")));
    }
  }

  private String run(String[] words) {
    try {
      return switch (words[0]) {
        case "open" -> open(words);
        case "call" -> futures ? outcome(begin(words[1], words[2]))
            : "ok " + hex((Message) invoke(words[1], parse(words[1], words[2])));
        case "verdict" -> futures
            ? outcome(client.awaitVerdictAsync(words[1], words[2], time(words[3])))
            : "ok " + hex(client.awaitVerdict(words[1], words[2], time(words[3])));
        case "together" -> together(Integer.parseInt(words[1]), () -> begin(words[2], words[3]));
        case "cancel" -> cancel(Path.of(words[1]), Stream.of(words).skip(2).toArray(String[]::new));
        case "stream" -> stream(
            words[1], Integer.parseInt(words[2]), List.of(words).subList(3, words.length));
        default -> "unsupported";
      };
    } catch (BiomatchException e) {
      if (e.code() == Status.Code.CANCELLED && Thread.interrupted()) {
        return "cancelled";
      }
      return "error " + e.code().value() + " " + word(e.reasonName()) + " " + word(e.field()) + " "
          + e.retryAfter().toMillis() + (e.isRetryable() ? " 1" : " 0");
    } catch (IOException | IllegalArgumentException e) {
      return "refused " + e.getMessage();
    } catch (UnsupportedOperationException e) {
      return "unsupported";
    } catch (IllegalStateException e) {
      if (e != SOURCE_FAILED) {
        throw e;
      }
      return "source";
    }
  }

  private String open(String[] words) throws IOException {
    if (client != null) {
      client.close();
    }
    var builder = Client.builder(words[1]).ca(Path.of(words[2]))
        .oneTry(time(words[5])).allTries(time(words[6])).returnAfter(time(words[7]));
    char[] password = (words.length > 8 ? words[8] : "").toCharArray();
    client = words[4].equals("-") ? builder.pkcs12(Path.of(words[3]), password).build()
        : builder.pem(Path.of(words[3]), Path.of(words[4]), password).build();
    return "ok";
  }

  private CompletableFuture<?> begin(String path, String hex) {
    return (CompletableFuture<?>) invoke(path + "Async", parse(path, hex));
  }

  private static String outcome(CompletableFuture<?> call) {
    try {
      return call.get() instanceof Message answer ? "ok " + hex(answer) : "ok";
    } catch (InterruptedException e) {
      return call.cancel(true) ? "cancelled" : outcome(call);
    } catch (ExecutionException e) {
      throw (RuntimeException) e.getCause();
    }
  }

  private static String together(int count, Supplier<CompletableFuture<?>> call) {
    var chains = Stream.generate(() -> call.get().thenCompose(first -> call.get())).limit(count);
    return outcome(CompletableFuture.allOf(chains.toArray(CompletableFuture<?>[]::new)));
  }

  /** Runs a command on a thread of its own, and interrupts that thread once the file exists. */
  private String cancel(Path file, String[] command) {
    var line = new CompletableFuture<String>();
    var worker = new Thread(() -> line.complete(run(command)));
    worker.start();
    try {
      while (worker.isAlive() && !Files.exists(file)) {
        worker.join(10);
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    worker.interrupt();
    return line.join();
  }

  private String stream(String path, int limit, List<String> steps) {
    Source<Message, Message.Builder> source = requests -> {
      for (String step : steps) {
        step(path, step.split(":"), requests);
      }
    };
    boolean many = path.endsWith("/Walk") || path.endsWith("/BulkEnrol");
    try (var responses = (Responses<?>) invoke(path, many ? source : parse(path, steps.get(0)))) {
      int count = 0;
      for (Message response : responses) {
        System.out.println("message " + hex(response));
        if (++count == limit) {
          break;
        }
      }
    }
    return "ok";
  }

  private void step(String path, String[] step, Requests<Message, Message.Builder> requests)
      throws InterruptedException {
    switch (step[0]) {
      case "await" -> await(Path.of(step[1]));
      case "call" -> run(step);
      case "fail" -> throw SOURCE_FAILED;
      default -> requests.send(parse(path, step[0]));
    }
  }

  private static void await(Path file) throws InterruptedException {
    while (!Files.exists(file)) {
      Thread.sleep(10);
    }
  }

  private Object invoke(String path, Object argument) {
    String name = path.split("/")[2];
    Class<?> type = argument instanceof Source ? Source.class : argument.getClass();
    try {
      return Client.class.getMethod(Character.toLowerCase(name.charAt(0)) + name.substring(1), type)
          .invoke(client, argument);
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } catch (ReflectiveOperationException e) {
      throw new UnsupportedOperationException(path, e);
    }
  }

  private static Message parse(String path, String hex) {
    byte[] packed = HexFormat.of().parseHex(hex.equals("-") ? "" : hex);
    try {
      return (Message) Class.forName(path.substring(1).replace("/", "OuterClass$") + "Request")
          .getMethod("parseFrom", byte[].class).invoke(null, packed);
    } catch (ReflectiveOperationException e) {
      throw new UnsupportedOperationException(path, e);
    }
  }

  private static Duration time(String milliseconds) {
    return Duration.ofMillis(Long.parseLong(milliseconds));
  }

  private static String hex(Message message) {
    return word(HexFormat.of().formatHex(message.toByteArray()));
  }

  private static String word(String text) {
    return text.isEmpty() ? "-" : text;
  }
}
