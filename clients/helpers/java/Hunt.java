import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs {@code faultline hunt} from a test: {@code Hunt.of(Shop.class, "redis+postgres").run()}.
 *
 * <p>The command must be on the PATH, or FAULTLINE_COMMAND must name it.
 */
public final class Hunt {
  /** The lines of progress begin with this. The other lines of the command's standard error explain a failure. */
  private static final String PROGRESS = "[faultline] ";
  /** Seconds in which an interrupted hunt must have removed its containers. */
  private static final int CLEANUP_TIME = 60;

  private final List<String> flags = new ArrayList<>();
  /** The source of the calls that a regression test must repeat. */
  private final StringBuilder calls = new StringBuilder();

  private Hunt() {}

  /**
   * Prepares the hunt of a class with a constructor without parameters. That class runs in other processes, which
   * have the test's class path, but not its mocks.
   */
  public static Hunt of(Class<? extends Faultline.Client> program, String system) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    // Without the optimizing compiler, the program starts sooner.
    var command = List.of(quoted(java), "-XX:TieredStopAtLevel=1", Hunt.class.getName(), quoted(program.getName()));
    var hunt = new Hunt();
    hunt.calls.append("Hunt.of(%s.class, %s)".formatted(program.getSimpleName(), Faultline.Json.write(system)));
    return hunt.flag("client", String.join(" ", command)).flag("system", system);
  }

  /** Sets the version of the store, or of each store, as in "redis=8.8.0,postgres=18.6". */
  public Hunt version(String version) { return repeated("version", version).flag("version", version); }

  /** Sets your own container image of the store, or of each store, as in "postgres=my/postgis:17". */
  public Hunt image(String image) { return repeated("image", image).flag("image", image); }

  /** Names a file of accepted findings. */
  public Hunt known(String file) { return repeated("known", file).flag("known", file); }

  /** Tests only these operations, as a finding prints them. */
  public Hunt only(String... operations) { return flag("only", String.join(",", operations)); }

  /** Says how long to search at most, such as "5m". */
  public Hunt time(String duration) { return flag("for", duration); }

  /** Adds further flags of {@code faultline hunt}. */
  public Hunt args(String... args) {
    flags.addAll(List.of(args));
    return repeated("args", args);
  }

  /**
   * Searches the program for bugs, and returns the fields of hunt.json.
   *
   * @throws AssertionError unless the program is valid
   * @throws IllegalStateException if the hunt could not be performed, for example because Docker is missing
   */
  public Map<?, ?> run() {
    Process process = start();
    var output = readAll(process.getInputStream());
    var errors = readAll(process.getErrorStream());
    int code = await(process, output);
    if (code > 2 || output.join().isEmpty()) {
      String why = errors.join().strip();
      throw new IllegalStateException(why.isEmpty() ? "faultline has ended with the exit code " + code : why);
    }
    var result = (Map<?, ?>) new Faultline.Json(output.join()).value();
    if (code != 0) {
      throw new AssertionError(result.get("text"));
    }
    if (result.get("gaps") instanceof List<?> gaps) { // an older command reports none
      gaps.forEach(gap -> System.err.println(PROGRESS + gap));
    }
    return result;
  }

  /** Serves the class with the given name as a client program. */
  public static void main(String[] args) throws ReflectiveOperationException {
    var constructor = Class.forName(args[0]).asSubclass(Faultline.Client.class).getDeclaredConstructor();
    constructor.setAccessible(true);
    constructor.newInstance().serve();
  }

  /** The command stops if its input ends, so it cannot outlive the test. */
  private Process start() {
    String executable = System.getenv().getOrDefault("FAULTLINE_COMMAND", "faultline");
    var builder = new ProcessBuilder(executable, "hunt", "--caller=java:" + calls);
    builder.command().addAll(flags);
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    try {
      return builder.start();
    } catch (IOException e) {
      throw new IllegalStateException("cannot start " + executable + "; set PATH or FAULTLINE_COMMAND", e);
    }
  }

  private static int await(Process process, CompletableFuture<String> output) {
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      String found = stop(process, output);
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the hunt was interrupted" + found, e);
    }
  }

  /** Lets the command remove its containers, and returns what it has found so far. */
  private static String stop(Process process, CompletableFuture<String> output) {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      process.toHandle().destroy();
    }
    String answer = output.completeOnTimeout("", CLEANUP_TIME, TimeUnit.SECONDS).join();
    return answer.isEmpty() ? "" : "\n" + ((Map<?, ?>) new Faultline.Json(answer).value()).get("text");
  }

  /** Shows the lines of progress as they come, and returns the other lines. */
  private static CompletableFuture<String> readAll(InputStream stream) {
    return CompletableFuture.supplyAsync(() -> {
      try (var lines = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8))) {
        var others = new StringBuilder();
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          if (line.startsWith(PROGRESS)) {
            System.err.println(line);
          } else {
            others.append(line).append('\n');
          }
        }
        return others.toString();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }, task -> new Thread(task).start());
  }

  private Hunt flag(String name, String value) {
    flags.add("--" + name + "=" + value);
    return this;
  }

  private Hunt repeated(String method, String... arguments) {
    String literals = Arrays.stream(arguments).map(Faultline.Json::write).collect(Collectors.joining(", "));
    calls.append(".%s(%s)".formatted(method, literals));
    return this;
  }

  private static String quoted(String word) {
    return word.matches("[\\w./+-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
