import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;

/** Checks that every method and field that the allocator uses exists in the Spark on the class path. */
public final class CheckLinks {
  private CheckLinks() {}

  /** Prints the missing members, and exits with 1 if there are any. */
  public static void main(String[] args) throws ReflectiveOperationException {
    Method find = Class.forName("org.apache.spark.scheduler.cluster.evenkeel.internals.Links").getDeclaredMethod("missing", Collection.class, Predicate.class);
    find.setAccessible(true);
    Predicate<String> isFollowed = name -> true;
    Collection<?> missing = (Collection<?>) find.invoke(null, List.of("dev/evenkeel/spark/Allocator"), isFollowed);
    missing.forEach(member -> System.out.println("missing: " + member));
    System.exit(missing.isEmpty() ? 0 : 1);
  }
}
