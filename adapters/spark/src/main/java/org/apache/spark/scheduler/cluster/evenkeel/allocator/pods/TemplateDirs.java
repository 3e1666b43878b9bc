package org.apache.spark.scheduler.cluster.evenkeel.allocator.pods;

import java.io.File;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.spark.scheduler.cluster.evenkeel.common.LocalDirs;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.util.ShutdownHookManager;
import org.slf4j.Logger;

/**
 * Removes the temporary directory that Spark creates each time it reads a pod template file. Spark keeps it until the driver
 * exits, so periodic rebuilds would accumulate them.
 */
final class TemplateDirs implements AutoCloseable {
  private static final Logger LOG = Loggers.of(TemplateDirs.class);

  private final String location;
  private final Set<File> before;

  /** Must enclose exactly one build. {@code location} is the template's, or empty if there is none. */
  TemplateDirs(String location) {
    this.location = location;
    this.before = list();
  }

  private Set<File> list() {
    File root = new File(System.getProperty("java.io.tmpdir"));
    File[] dirs = location.isEmpty() ? null : root.listFiles((parent, name) -> name.startsWith("spark-"));
    return dirs == null ? new HashSet<>() : new HashSet<>(List.of(dirs));
  }

  /** Spark doesn't reveal the directory's name. If another thread has created one in the meantime, both are kept. */
  @Override
  public void close() {
    try {
      Set<File> added = list();
      added.removeAll(before);
      added.removeIf(dir -> !isRemovedAtExit(dir));
      if (added.size() == 1 && holdsOnlyTemplate(added.iterator().next())) {
        LocalDirs.delete(added.iterator().next().getCanonicalFile().toPath());
      }
    } catch (Exception e) {
      LOG.debug("Failed to remove the pod template's temporary directory", e);
    }
  }

  /** This excludes the directories of other processes. */
  private static boolean isRemovedAtExit(File dir) {
    try {
      return ShutdownHookManager.hasShutdownDeleteDir(dir.getCanonicalFile());
    } catch (IOException e) {
      return false;
    }
  }

  /** Hadoop's file systems add a checksum file to a download. */
  private boolean holdsOnlyTemplate(File dir) {
    String[] names = dir.list((parent, name) -> !location.contains(name) && !name.endsWith(".crc"));
    return names != null && names.length == 0;
  }
}
