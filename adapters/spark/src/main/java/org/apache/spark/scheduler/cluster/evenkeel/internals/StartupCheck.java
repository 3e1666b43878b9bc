package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks that the running Spark has everything that a feature uses. It follows the references from
 * the feature's classes, so a new class or patch is covered without an entry in a list.
 */
public final class StartupCheck {
  private StartupCheck() {}

  /**
   * Returns what Spark lacks, or null. The check starts at the {@code roots}, and continues into
   * the classes that {@code isFollowed} accepts. Names have slashes, as in class files.
   */
  public static String problem(Collection<String> roots, Predicate<String> isFollowed) {
    List<String> patches = new ArrayList<>();
    try {
      Set<String> missing =
          Links.missing(
              roots,
              name -> {
                Patch patch = name.contains("/internals/") ? patchOf(name) : null;
                boolean isChecked = isFollowed.test(name) && (patch == null || !patch.isOptional());
                if (isChecked && patch != null) {
                  patches.add(name);
                }
                return isChecked;
              });
      if (!missing.isEmpty()) {
        return "it lacks " + missing.iterator().next();
      }
      for (String patch : Set.copyOf(patches)) {
        Class.forName(patch.replace('/', '.'), true, StartupCheck.class.getClassLoader());
      }
      return null;
    } catch (NoSuchFieldError | NoSuchMethodError e) {
      return "it lacks " + e.getMessage();
    } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError e) {
      return e.toString();
    }
  }

  private static Patch patchOf(String name) {
    return Members.type(name.split("\\$")[0].replace('/', '.')).getAnnotation(Patch.class);
  }
}
