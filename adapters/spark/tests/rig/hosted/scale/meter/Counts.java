import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** The named sums and maxima of one phase. Any thread may update them. */
final class Counts {
  private final Map<String, Double> values = new ConcurrentHashMap<>();

  void add(String name, double amount) {
    values.merge(name, amount, Double::sum);
  }

  void max(String name, double value) {
    values.merge(name, value, Math::max);
  }

  void clear() {
    values.clear();
  }

  Map<String, Double> snapshot() {
    return new TreeMap<>(values);
  }
}
