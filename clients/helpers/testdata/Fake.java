import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** In-memory clients for the test of the helpers. The key of an acquire says how it ends. */
public final class Fake {
  private static final Map<String, String> VALUES = new HashMap<>();

  private Fake() {}

  private static final class Lock extends Faultline.Lock {
    @Override protected void connect(Faultline.Cluster c) {
      System.out.println("noise");
      if (!c.url().equals("a\"\u00e9<") || c.ttl() != 1500 || !c.sentinels().equals(List.of("n1:26379"))) {
        throw new AssertionError(c);
      }
    }

    @Override protected boolean acquire(String key, String owner) throws IOException {
      if (key.startsWith("lost")) {
        lost();
        lost();
      }
      if (key.equals("error")) {
        throw new IOException("broken\n\u00e9");
      }
      return !key.endsWith("taken");
    }

    @Override protected void release(String key, String owner) throws IOException {
      lost();
      if (key.equals("error")) {
        throw new IOException("broken");
      }
    }

    @Override protected Long token() { return (1L << 53) + 1; }

    @Override protected String promise() { return "fenced-data"; }

    @Override protected boolean renews() { return true; }

    @Override protected int permits() { return 2; }
  }

  private static final class ReadWrite extends Faultline.Lock implements Faultline.Shared, Faultline.Held {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected boolean waits() { return true; }

    @Override protected String library() { return "fake"; }

    @Override protected boolean acquire(String key, String owner) { return true; }

    @Override protected void release(String key, String owner) {}

    @Override public boolean acquireShared(String key, String owner) { return maxWait() == 500; }

    @Override public void releaseShared(String key, String owner) throws IOException { throw new IOException("reader"); }

    @Override public boolean held(String key, String owner) {
      lost();
      return true;
    }
  }

  private static final class Reentrant extends Faultline.Lock {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected boolean reentrant() { return true; }

    @Override protected boolean acquire(String key, String owner) { return true; }

    @Override protected void release(String key, String owner) { lost(); }
  }

  private static final class Counter extends Faultline.Counter {
    private long sum;

    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected void increment(String key, long amount) { sum += amount; }

    @Override protected long count(String key) { return sum; }
  }

  private static final class Cache extends Faultline.Cache {
    @Override protected int staleness() { return 500; }

    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected String get(String key) { return VALUES.get(key); }

    @Override protected void set(String key, String value, int ttl) { VALUES.put(key, value + ttl); }

    @Override protected void delete(String key) { VALUES.remove(key); }
  }

  private static final class CacheAside extends Faultline.CacheAside {
    @Override protected int staleness() { return 1500; }

    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected String read(String key) { return VALUES.get(key); }

    @Override protected void write(String key, String value) { VALUES.put(key, value); }

    @Override protected String load(String key) { return "1"; }
  }

  private static final class Election extends Faultline.Election {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected Long campaign(String key, String candidate, int wait) { return wait == 0 ? null : Long.valueOf(wait); }

    @Override protected boolean proclaim(String key, String candidate) { return candidate.equals("a"); }

    @Override protected void resign(String key, String candidate) throws Faultline.Refused { throw new Faultline.Refused(candidate); }

    @Override protected Map<Long, String> candidates(String key) { return Map.of(7L, "b", 3L, "a"); }
  }

  private static final class Operations extends Faultline.Operations {
    private record Shown(Object fixture, Long[] values) {}

    Operations() {
      setup((key, value) -> cluster.stores().get("redis").url());
      operation("acquire", (key, value) -> false);
      orderMatters("show");
      retried("pay", (key, value) -> { throw new Faultline.Refused("busy"); });
      observer("show", (key, value) -> new Shown(fixture(), new Long[] {value}));
      invariant((key, value) -> false);
    }

    @Override protected void connect(Faultline.Cluster c) {}
  }

  public static void main(String[] args) {
    Map.of("lock", new Lock(), "read-write", new ReadWrite(), "counter", new Counter(), "operations", new Operations(),
        "reentrant", new Reentrant(),
        "cache", new Cache(), "cache-aside", new CacheAside(), "election", new Election()).get(args[0]).serve();
  }
}
