package org.apache.spark.scheduler.cluster.evenkeel;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;

/** Locates the {@code evenkeel} binary. */
final class Binary {
  private static final String SETTING = "spark.evenkeel.command";

  private Binary() {}

  /**
   * Returns the configured binary, else the first one on PATH, else the one bundled in a jar, which is extracted to
   * {@code dir}.
   */
  static String find(SparkConf conf, Path dir) throws SparkException, IOException {
    if (conf.contains(SETTING)) {
      String configured = conf.get(SETTING);
      if (Files.isExecutable(Path.of(configured)) && !Files.isDirectory(Path.of(configured))) {
        return Path.of(configured).toAbsolutePath().toString();
      }
      throw new SparkException(SETTING + ": " + configured + " is not an executable file");
    }
    String path = System.getenv().getOrDefault("PATH", "");
    for (String pathEntry : path.split(File.pathSeparator)) {
      Path file = Path.of(pathEntry, "evenkeel");
      if (Files.isExecutable(file) && !Files.isDirectory(file)) {
        return file.toAbsolutePath().toString();
      }
    }
    try (InputStream bundled = Binary.class.getResourceAsStream("/evenkeel")) {
      if (bundled == null) {
        throw new SparkException("Cannot find the evenkeel binary on PATH or in a jar: install it, or specify its location"
            + " with --conf " + SETTING + "=/path/to/evenkeel");
      }
      Path file = dir.resolve("evenkeel");
      Files.copy(bundled, file);
      if (!file.toFile().setExecutable(true)) {
        throw new SparkException("Cannot make " + file + " executable");
      }
      return file.toString();
    }
  }
}
