import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** The models of conformance_test.go. The argument names one. */
public final class Models extends Faultline.Workload {
  private static final int MANY_ANOMALIES = 20_000;
  private long counted;

  private record Seats(int sold, int room) {}

  private record Cards(List<Object> cards) {
    @Override
    public String toString() { return "a pile of " + cards.size(); }
  }

  private Models(String name) {
    switch (name) {
      case "swap" -> model((Object) null, (held, f, value, got) -> next(value, f.equals("swapIt") ? held : f));
      case "successor" -> model(0, (state, f, n, got) -> next(state, new BigInteger(n.toString()).add(BigInteger.ONE)));
      case "rising" -> model(0L, (top, f, none, got, known) ->
          known && got instanceof Long number && number > top ? next(number, number) : next(top, "a higher number"));
      case "recent" -> model(new LinkedHashSet<Object>(), (used, f, key, got) -> {
        if (f.equals("oldest")) {
          return next(used, used.iterator().next());
        }
        var later = new LinkedHashSet<>(used);
        later.remove(key);
        later.add(key);
        return next(later, null);
      });
      case "pile" -> model(new Cards(List.of()), (pile, f, card, got) -> {
        var cards = new ArrayList<>(pile.cards());
        Object drawn = f.equals("draw") ? cards.remove(cards.size() - 1) : null;
        return next(new Cards(drawn == null ? with(cards, card) : cards), drawn);
      });
      case "seats" -> model(new Seats(0, 1), (s, f, none, got) -> next(new Seats(s.sold() + 1, s.room()), s.sold() < s.room()));
      case "room" -> this.<Set<Object>>model(Set.of(), (room, f, guest, got) ->
          f.equals("who") ? next(room, room) : next(new HashSet<>(with(new ArrayList<>(room), guest)), null));
      case "line" -> {
        finalRead("serve", (key, none) -> null);
        model(List.of(), Models::line);
      }
      case "natural" -> model(0, (state, f, none, got) ->
          next(state, Map.of("list", List.of(OptionalLong.of(5)), "number", new BigDecimal("0.30"), "word", new byte[] {'o', 'k'})));
      case "sorted" -> model(new TreeSet<Long>(), (numbers, f, number, got) -> {
        if (f.equals("reverse")) {
          return next(new TreeSet<Long>(Comparator.reverseOrder()), null);
        }
        var more = new TreeSet<>(numbers);
        more.add((Long) number);
        return next(more, more.first());
      });
      case "slips" -> model(new ArrayList<Object>(), (state, f, none, got) -> switch (f) {
        case "opaque" -> next(state, new Object());
        case "count" -> next(state, ++counted);
        case "change" -> next(state, state.add(1));
        case "bare" -> null;
        case "bytes" -> next(state, new byte[] {-1});
        case "assert" -> throw new AssertionError("no such operation");
        default -> throw new IllegalStateException("out of tickets");
      });
      case "unique" -> check(Models::sameIds);
      default -> check(history -> null);
    }
  }

  private static Faultline.Next<List<Object>> line(List<Object> line, String f, Object name, Object got) {
    if (f.equals("join")) {
      return next(with(line, name), null);
    }
    return line.isEmpty() ? next(line, null) : next(line.subList(1, line.size()), line.get(0));
  }

  private static List<Faultline.Anomaly> sameIds(List<Faultline.Op> history) {
    var first = history.get(0);
    boolean isSame = first.result().equals(history.get(1).result()) || first.argument() instanceof Long;
    return IntStream.range(0, isSame ? MANY_ANOMALIES : 0)
        .mapToObj(i -> new Faultline.Anomaly("same-id", "copy " + i + " of " + first.result(), history))
        .toList();
  }

  private static List<Object> with(List<Object> list, Object last) {
    var longer = new ArrayList<>(list);
    longer.add(last);
    return longer;
  }

  private static <S> Faultline.Next<S> next(S state, Object result) { return new Faultline.Next<>(state, result); }

  public static void main(String[] args) { new Models(args[0]).serve(); }
}
