package org.apache.spark.scheduler.cluster.evenkeel.agent;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The free space of an executor's local directories. */
public final class Disk {
  /**
   * By default, the kubelet evicts pods when less than this share of the file system with the
   * images is free.
   */
  private static final double RESERVE = 0.15;

  /**
   * The share of the free space that may be used in any case, so that small amounts can move to a
   * disk that is nearly full.
   */
  private static final double MIN_SHARE = 0.01;

  /** All containers of a node have the same boot id. */
  private static final String NODE = readBootId();

  /** Executors with the same id may share a file system. */
  public final String id;

  /** How many more bytes the directories can take. */
  public final long room;

  public Disk(String id, long room) {
    this.id = id;
    this.room = room;
  }

  /** Spark spreads its files evenly over the directories, so the fullest one decides. */
  static Disk of(String[] directories) {
    Disk fullest = new Disk(NODE, Long.MAX_VALUE);
    for (String path : directories) {
      File directory = new File(path);
      long total = directory.getTotalSpace();
      long room = room(directory.getUsableSpace(), total);
      if (room < fullest.room) {
        fullest = new Disk(NODE + "/" + total, room);
      }
    }
    return fullest;
  }

  static long room(long free, long total) {
    return (long) Math.max(free - RESERVE * total, MIN_SHARE * free);
  }

  private static String readBootId() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    } catch (IOException e) {
      return "unknown"; // All disks of one size then count as shared, which underestimates the
      // room.
    }
  }
}
