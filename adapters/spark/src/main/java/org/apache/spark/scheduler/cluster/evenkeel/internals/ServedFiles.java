package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.slf4j.Logger;

/**
 * Replaces a table of the driver's file server, which maps names to the files of {@code addFile} or
 * {@code addJar}. An application may delete or rewrite a file that its executors already have. This
 * table gives later executors what the first one has downloaded.
 *
 * <p>It copies small files. The others are only kept open, which needs no disk space, and are
 * restored if they have been deleted.
 */
@Patch(neededBy = Patch.Feature.SCALE_IN, isOptional = true)
public final class ServedFiles extends ConcurrentHashMap<String, File> {
  private static final long serialVersionUID = 1;
  private static final Logger LOG = Loggers.of(ServedFiles.class);

  /** The driver's disk may have a limit. */
  private static final long MAX_COPIED_BYTES = 32 << 20;

  private final transient Path tempDir;
  private final transient Map<File, InputStream> open = new HashMap<>();
  private final transient Map<File, File> copies = new HashMap<>();
  private long roomBytes;

  /** A class of its own, so that {@link #install} can catch the error of a missing field. */
  private static final class Server {
    static final Class<?> TYPE = Members.type("org.apache.spark.rpc.netty.NettyStreamManager");
    static final List<Field> TABLES =
        List.of(Members.field(TYPE, "files"), Members.field(TYPE, "jars"));
  }

  ServedFiles(Path tempDir, long roomBytes) {
    this.tempDir = tempDir;
    this.roomBytes = roomBytes;
  }

  /** Call this while the SparkContext starts, so that no file is added concurrently. */
  @SuppressWarnings("unchecked")
  public static void install(SparkContext sc) {
    Object server = sc.env().rpcEnv().fileServer();
    try {
      for (Field field : Server.TABLES) {
        ServedFiles table =
            new ServedFiles(Path.of(sc.env().driverTmpDir().get()).getParent(), MAX_COPIED_BYTES);
        table.putAll((Map<String, File>) Members.get(field, server));
        Members.set(field, server, table);
      }
    } catch (RuntimeException | LinkageError e) {
      LOG.warn(
          "The application must not change the files that it has added, because this build of Spark differs from Apache's",
          e);
    }
  }

  /** Spark calls this only for a download. */
  @Override
  public synchronized File get(Object name) {
    File file = super.get(name);
    if (file != null && !copies.containsKey(file)) {
      try {
        retain(file);
      } catch (IOException e) {
        LOG.warn("Failed to keep {} for later executors: {}", file, e.toString());
      }
    }
    return copies.getOrDefault(file, file);
  }

  private void retain(File file) throws IOException {
    if (!open.containsKey(file)) {
      open.put(file, new FileInputStream(file));
    }
    if (file.exists() && file.length() > roomBytes) {
      return;
    }
    Path copy = tempDir.resolve("evenkeel-" + UUID.randomUUID());
    try (InputStream content = open.remove(file)) {
      roomBytes -= Files.copy(content, copy);
      copies.put(file, copy.toFile());
    } catch (IOException e) {
      Files.deleteIfExists(copy);
      throw e;
    }
  }

  @Override
  public synchronized File remove(Object name) {
    File file = super.remove(name);
    File copy = copies.remove(file);
    try {
      if (copy != null) {
        roomBytes += copy.length();
        Files.delete(copy.toPath());
      } else if (open.containsKey(file)) {
        open.remove(file).close();
      }
    } catch (IOException e) {
      LOG.debug("Failed to release {}", file, e);
    }
    return file;
  }
}
