package org.apache.spark.scheduler.cluster.evenkeel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that the allocator and the masters share only {@code common} and {@code internals}. */
final class LayeringTest {
  private static final String PACKAGE = LayeringTest.class.getPackageName();
  private static final Path SOURCES = Path.of("src/main/java", PACKAGE.split("\\."));
  private static final Pattern REFERENCE = Pattern.compile(Pattern.quote(PACKAGE) + "\\.(\\w+)");

  @Test
  void commonCodeUsesNeitherProduct() throws IOException {
    assertUsesOnly(SOURCES.resolve("common"), "common");
    assertUsesOnly(SOURCES.resolve("internals"), "common", "internals");
  }

  @Test
  void theAllocatorDoesNotUseTheMasters() throws IOException {
    assertUsesOnly(SOURCES.resolve("allocator"), "agent", "allocator", "common", "internals");
    assertUsesOnly(SOURCES.resolve("agent"), "agent", "common");
    assertUsesOnly(Path.of("src/main/java/dev/evenkeel/spark"), "allocator", "common");
  }

  @Test
  void theMastersDoNotUseTheAllocator() throws IOException {
    assertUsesOnly(SOURCES.resolve("master"), "master", "common", "internals");
    assertUsesOnly(SOURCES, "master", "common");
  }

  /** The service file and the manifest refer to these two classes by name. */
  @Test
  void onlyTheEntryPointsAreOutsideTheSubPackages() throws IOException {
    try (Stream<Path> entries = Files.list(SOURCES)) {
      assertEquals(
          Set.of(
              "agent",
              "allocator",
              "common",
              "internals",
              "master",
              "EvenkeelClusterManager.java",
              "Standby.java"),
          entries.map(entry -> entry.getFileName().toString()).collect(Collectors.toSet()));
    }
  }

  private static void assertUsesOnly(Path directory, String... allowed) throws IOException {
    List<Path> files;
    try (Stream<Path> entries = Files.list(directory)) {
      files = entries.filter(Files::isRegularFile).collect(Collectors.toList());
    }
    assertFalse(files.isEmpty());
    for (Path file : files) {
      Set<String> forbidden =
          REFERENCE
              .matcher(Files.readString(file))
              .results()
              .map(match -> match.group(1))
              .filter(name -> !List.of(allowed).contains(name))
              .collect(Collectors.toSet());
      assertEquals(Set.of(), forbidden, file.toString());
    }
  }
}
