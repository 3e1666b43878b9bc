package org.apache.spark.scheduler.cluster.evenkeel;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.SparkException;
import org.apache.spark.util.ShutdownHookManager;

/** Locates the {@code evenkeel} binary. */
final class Binary {
  private static final String SETTING = "spark.evenkeel.command";
  /** The directory in the jar for each value of {@code os.arch}. */
  private static final Map<String, String> PLATFORMS = Map.of("amd64", "linux-amd64", "aarch64", "linux-arm64");

  private Binary() {}

  /** Returns the configured binary, else the one that is packed in a jar, else the first one on PATH. */
  static String find(SparkConf conf) throws SparkException, InterruptedException {
    if (conf.contains(SETTING)) {
      Path configured = Path.of(conf.get(SETTING));
      if (isExecutable(configured)) {
        return configured.toAbsolutePath().toString();
      }
      throw new SparkException(SETTING + ": " + configured + " is not an executable file");
    }
    List<String> errors = new ArrayList<>();
    URL packed = packed();
    if (packed != null) {
      for (String dir : candidateDirs()) {
        try {
          return unpack(packed, Path.of(dir).toAbsolutePath()).toString();
        } catch (IOException e) {
          errors.add(e.toString());
        }
      }
    }
    for (String pathEntry : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)) {
      Path file = Path.of(pathEntry, "evenkeel");
      if (isExecutable(file)) {
        return file.toAbsolutePath().toString();
      }
    }
    String problem = packed == null
        ? "Cannot find the evenkeel binary on PATH or in a jar: build the jar with adapters/spark/build.sh, install the binary"
        : "Cannot run the jar's evenkeel binary (" + String.join("; ", errors)
            + "): add a writable directory that is not mounted noexec to spark.local.dir, or install the binary";
    throw new SparkException(problem + ", or specify its location with --conf " + SETTING + "=/path/to/evenkeel");
  }

  /** Returns the binary that the user has added at the root of a jar, else the one for this platform, else null. */
  private static URL packed() {
    URL added = Binary.class.getResource("/evenkeel");
    String platform = PLATFORMS.get(System.getProperty("os.arch"));
    if (added != null || platform == null || !System.getProperty("os.name").equals("Linux")) {
      return added;
    }
    return Binary.class.getResource("/dev/evenkeel/bin/" + platform + "/evenkeel");
  }

  /** Returns the directories to unpack into, in order of preference. Any of them may be read-only or mounted noexec. */
  private static List<String> candidateDirs() {
    List<String> dirs = new ArrayList<>();
    for (File blockDir : SparkEnv.get().blockManager().diskBlockManager().localDirs()) {
      dirs.add(blockDir.getParent());
    }
    dirs.addAll(List.of("", System.getProperty("java.io.tmpdir"), "/tmp"));
    return dirs;
  }

  /** Copies the binary into a new private directory under {@code parent}, and checks that it runs there. */
  private static Path unpack(URL packed, Path parent) throws IOException, InterruptedException {
    Path dir = Files.createTempDirectory(parent, "evenkeel-bin");
    ShutdownHookManager.registerShutdownDeleteDir(dir.toFile());
    Path file = dir.resolve("evenkeel");
    try (InputStream in = packed.openStream()) {
      Files.copy(in, file);
      if (!file.toFile().setExecutable(true)) {
        throw new IOException("Cannot make " + file + " executable");
      }
      int status = new ProcessBuilder(file.toString(), "--version")
          .redirectOutput(Redirect.DISCARD).redirectError(Redirect.DISCARD).start().waitFor();
      if (status != 0) {
        throw new IOException(file + " --version exited with status " + status);
      }
      return file;
    } catch (IOException e) {
      Files.deleteIfExists(file);
      throw e;
    }
  }

  private static boolean isExecutable(Path file) {
    return Files.isExecutable(file) && !Files.isDirectory(file);
  }
}
