import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** In-memory clients of a store for the test of the helpers. They hold one value each. */
public final class Store {
  private static String value;

  private Store() {}

  private static final class Register extends Faultline.Register implements Faultline.Cas {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected String read(String key) { return value; }

    @Override protected void write(String key, String given) { value = given; }

    @Override public boolean cas(String key, String old, String given) {
      boolean equal = old.equals(value);
      value = equal ? given : value;
      return equal;
    }
  }

  private static final class Set extends Faultline.Set implements Faultline.Elements {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected void add(String key, String element) { value = element; }

    @Override protected void remove(String key, String element) { value = null; }

    @Override protected boolean contains(String key, String element) { return element.equals(value); }

    @Override public Collection<?> elements(String key) { return List.of(value); }
  }

  private static final class Queue extends Faultline.Queue {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected void enqueue(String key, String element) { value = element; }

    @Override protected String dequeue(String key) {
      String taken = value;
      value = null;
      return taken;
    }
  }

  private static final class Transactions extends Faultline.Transactions {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected String isolation() { return "serializable"; }

    @Override protected List<?> transact(List<Faultline.Step> steps) {
      return Arrays.asList(null, Arrays.asList(steps.get(steps.size() / 2).value()));
    }
  }

  private static final class Bank extends Faultline.Bank {
    private Map<String, Long> accounts;

    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected void open(Map<String, Long> balances) { accounts = balances; }

    @Override protected boolean transfer(String from, String to, long amount) { return accounts.get(from) >= amount; }

    @Override protected Map<String, Long> balances(List<String> asked) { return accounts; }
  }

  private static final class Ids extends Faultline.UniqueIds {
    @Override protected void connect(Faultline.Cluster c) {}

    @Override protected Object generate(String key) { return key + "-1"; }
  }

  private static final class Tickets extends Faultline.Workload {
    private final boolean whole;

    Tickets(boolean whole) {
      this.whole = whole;
      byKey();
      operation("take", (key, count) -> 10 * (Long) count);
      finalRead("last", (key, none) -> 0);
      if (whole) {
        check(history -> List.of(new Faultline.Anomaly("gap", history.get(0).node(), history)));
      } else {
        model(0L, Tickets::step);
      }
    }

    private static Faultline.Next<Long> step(Long last, String f, Object count, Object result) {
      if (!f.equals("take")) {
        throw new IllegalArgumentException(f);
      }
      long next = last + (Long) count;
      return new Faultline.Next<>(next, next);
    }

    @Override protected void connect(Faultline.Cluster c) {
      if (whole) {
        throw new IllegalStateException("there are no nodes");
      }
    }

    @Override protected Faultline.Call generate(Faultline.Random random) { return new Faultline.Call("take", random.unique()); }
  }

  public static void main(String[] args) {
    var tickets = new Tickets(args[0].equals("history"));
    Faultline.serve(tickets, new Register(), new Set(), new Queue(), new Transactions(), new Bank(), new Ids());
  }
}
