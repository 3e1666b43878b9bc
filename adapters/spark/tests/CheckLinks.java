import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.Handle;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;
import org.apache.xbean.asm9.Type;

/**
 * Checks that every method and field that the allocator uses exists in the Spark on the class path. The JVM links
 * lazily, so other tests would notice a missing method only if they reached the call.
 */
public final class CheckLinks extends ClassVisitor {
  private final Deque<String> queue = new ArrayDeque<>(List.of("dev/evenkeel/spark/Allocator"));
  private final Set<String> seen = new HashSet<>(queue);
  private final List<String> errors = new ArrayList<>();

  private CheckLinks() {
    super(Opcodes.ASM9);
  }

  /** Prints the missing members, and exits with 1 if there are any. */
  public static void main(String[] args) throws IOException {
    CheckLinks check = new CheckLinks();
    while (!check.queue.isEmpty()) {
      try (InputStream in = ClassLoader.getSystemResourceAsStream(check.queue.remove() + ".class")) {
        new ClassReader(in).accept(check, 0);
      }
    }
    check.errors.stream().distinct().forEach(System.out::println);
    System.out.println("checked " + check.seen.size() + " classes");
    System.exit(check.errors.isEmpty() ? 0 : 1);
  }

  @Override
  public MethodVisitor visitMethod(int access, String method, String type, String signature, String[] exceptions) {
    return new MethodVisitor(Opcodes.ASM9) {
      @Override
      public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        check(opcode == Opcodes.INVOKESTATIC, owner, name, descriptor);
      }

      @Override
      public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        check(opcode == Opcodes.GETSTATIC, owner, name, descriptor);
      }

      @Override
      public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
        Stream.of(arguments).filter(Handle.class::isInstance).map(Handle.class::cast)
            .forEach(target -> check(target.getTag() == Opcodes.H_INVOKESTATIC, target.getOwner(), target.getName(), target.getDesc()));
      }
    };
  }

  private void check(boolean isStatic, String owner, String name, String descriptor) {
    if (owner.contains("/evenkeel/") && !owner.startsWith("[")) {
      if (seen.add(owner)) {
        queue.add(owner);
      }
    } else if (!owner.startsWith("java/") && !owner.startsWith("[") && !exists(isStatic, owner, name, descriptor)) {
      errors.add("missing: " + owner + "." + name + " " + descriptor);
    }
  }

  private static boolean exists(boolean isStatic, String owner, String name, String descriptor) {
    ClassLoader loader = ClassLoader.getSystemClassLoader();
    MethodHandles.Lookup lookup = MethodHandles.publicLookup();
    try {
      Class<?> type = Class.forName(owner.replace('/', '.'), false, loader);
      if (!descriptor.startsWith("(")) {
        return Type.getDescriptor(type.getField(name).getType()).equals(descriptor);
      }
      MethodType signature = MethodType.fromMethodDescriptorString(descriptor, loader);
      if (name.equals("<init>")) {
        lookup.findConstructor(type, signature);
      } else if (isStatic) {
        lookup.findStatic(type, name, signature);
      } else {
        lookup.findVirtual(type, name, signature);
      }
      return true;
    } catch (ReflectiveOperationException | TypeNotPresentException e) {
      return false;
    }
  }
}
