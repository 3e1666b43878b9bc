package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that later executors get the files that the first one has downloaded. */
final class ServedFilesTest {
  @TempDir Path dir;
  @TempDir Path copies;
  private ServedFiles table;

  @BeforeEach
  void createTable() {
    table = new ServedFiles(copies, 5);
  }

  private Path addAndDownload(String content) throws IOException {
    Path file = Files.writeString(dir.resolve("lookup"), content);
    table.putIfAbsent("lookup", file.toFile());
    assertEquals(content, download());
    return file;
  }

  private String download() throws IOException {
    return Files.readString(table.get("lookup").toPath());
  }

  @Test
  void aSmallFileKeepsItsContent() throws IOException {
    Path file = addAndDownload("small");
    Files.writeString(file, "new");
    assertEquals("small", download());
    // Spark rejects a file that is added again if this returns another path.
    assertEquals(file.toFile(), table.putIfAbsent("lookup", file.toFile()));
  }

  @Test
  void aLargeFileIsCopiedOnlyAfterItsDeletion() throws IOException {
    Path file = addAndDownload("too large");
    assertEquals(0, copies.toFile().list().length);
    Files.delete(file);
    assertEquals("too large", download());
    assertEquals("too large", download());
  }

  @Test
  void aRemovedFileFreesItsNameAndItsRoom() throws IOException {
    addAndDownload("first");
    table.remove("lookup");
    assertNull(table.get("lookup"));
    addAndDownload("other");
    assertEquals(1, copies.toFile().list().length);
  }
}
