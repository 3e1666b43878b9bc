package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import scala.Tuple2;
import scala.collection.Iterable;
import scala.collection.Iterator;

/** Works with Scala's collections, which differ between Scala 2.12 and 2.13. This jar runs on both. */
public final class Scala {
  private Scala() {}

  public static <T> List<T> toList(Iterable<T> items) {
    List<T> list = new ArrayList<>();
    for (Iterator<T> iterator = items.iterator(); iterator.hasNext();) {
      list.add(iterator.next());
    }
    return list;
  }

  /** Returns a Scala list with these items, in reverse order. */
  public static Object listOf(Collection<?> items) {
    scala.collection.immutable.List<Object> list = scala.collection.immutable.List$.MODULE$.empty();
    for (Object item : items) {
      list = list.$colon$colon(item);
    }
    return list;
  }

  public static <K, V> Map<K, V> toMap(Iterable<Tuple2<K, V>> entries) {
    Map<K, V> map = new LinkedHashMap<>();
    toList(entries).forEach(entry -> map.put(entry._1(), entry._2()));
    return map;
  }
}
