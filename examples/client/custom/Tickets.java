import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** A workload of your own: each key of the bundled store hands out numbered tickets. */
public final class Tickets extends Faultline.Workload {
  private static final Pattern VALUE = Pattern.compile("\"value\":(\\d+)");

  private Tickets() {
    byKey(); // the keys do not affect each other
    operation("take", (key, count) -> ask("add", key, "\"delta\":" + count));
    // This operation only reads, and each node performs it at the end.
    finalRead("last", (key, none) -> ask("read", key, "\"reads\":\"" + cluster.options().get("reads") + "\""));
    // The model returns the next state, and the right result.
    model(0L, (last, f, count, result) -> {
      long next = f.equals("take") ? last + (Long) count : last;
      return new Faultline.Next<>(next, next);
    });
  }

  @Override
  protected Faultline.Call generate(Faultline.Random random) {
    return random.nextBoolean() ? new Faultline.Call("take", 1 + random.nextInt(3)) : new Faultline.Call("last", null);
  }

  @Override
  protected void connect(Faultline.Cluster cluster) {
    System.setProperty("sun.net.http.retryPost", "false"); // a repeated request could take tickets twice
  }

  private long ask(String path, String key, String field) throws IOException {
    var connection = URI.create("http://" + cluster.address() + "/v1/" + path).toURL().openConnection();
    connection.setDoOutput(true);
    connection.setReadTimeout(cluster.timeout());
    connection.getOutputStream().write(("{\"key\":\"" + key + "\"," + field + "}").getBytes(StandardCharsets.UTF_8));
    try (var answer = connection.getInputStream()) {
      var value = VALUE.matcher(new String(answer.readAllBytes(), StandardCharsets.UTF_8));
      return value.find() ? Long.parseLong(value.group(1)) : 0;
    }
  }

  public static void main(String[] args) { new Tickets().serve(); }
}
