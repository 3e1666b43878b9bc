package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;

/**
 * Accesses private fields by name. Only the masters use this class, and only while they start. The
 * allocator's patches use {@link Members}.
 */
public final class Fields {
  private Fields() {}

  public static Object get(Object target, String name) throws ReflectiveOperationException {
    return find(target, name).get(target);
  }

  public static void set(Object target, String name, Object value)
      throws ReflectiveOperationException {
    find(target, name).set(target, value);
  }

  private static Field find(Object target, String name) throws NoSuchFieldException {
    try {
      return Members.field(target.getClass(), name);
    } catch (NoSuchFieldError e) {
      throw new NoSuchFieldException(e.getMessage());
    }
  }
}
